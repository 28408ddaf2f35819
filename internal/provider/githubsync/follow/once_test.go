package follow

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deliverItems applies the webhooks of items.
func (w *world) deliverItems(r *process) {
	w.t.Helper()
	for _, sent := range w.Held() {
		if sent.Event == "projects_v2_item" {
			w.deliverItem(r, sent)
		}
	}
}

// A card that was moved to Ready on GitHub has started its bot. Then its item is archived by mistake, and restored.
func TestAnItemThatIsRestoredIsNoMove(t *testing.T) {
	t.Parallel()
	for name, lost := range map[string]bool{"all webhooks come": false, "the last one is lost": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			p, all, r, last := w.onProject(3)
			w.pass(time.Minute)
			p.Move("mona", all[0], "Ready")
			w.deliverItems(r)
			w.pass(20 * time.Second)
			p.Archive("mona", all[0])
			w.deliverItems(r)
			w.pass(5 * time.Second)
			p.Restore("mona", all[0])
			if lost {
				w.Held()
			}
			w.deliverItems(r)
			require.Equal(t, []string{
				"card.moved by mona todo → ready", "card.moved by mona ready → open", "card.imported by import open → ready",
			}, w.looks(r, last))
		})
	}
}

// A label has started a bot. Somebody deletes the card here, and it comes back when the issue is edited.
func TestADeletedCardComesBackWithoutItsPast(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "Old"})
		r, last := w.connected("octo/hello")
		w.pass(provider.PollEveryDefault)
		r.rounds()
		w.pass(time.Minute)
		issue.Label("mona", "agent")
		labeled := w.Held()
		w.deliver(labeled...)
		w.pass(30 * time.Second)
		w.deleteCard(r, "hello#1 open")
		w.pass(30 * time.Second)
		issue.Edit("mona", "A better title", "")
		w.deliver(w.Held()...)
		w.deliver(labeled...) // again
		w.pass(30 * time.Second)
		issue.Label("mona", "ready") // its webhook is lost
		w.Held()
		require.Equal(t, []string{
			"card.labeled by mona +agent", "card.deleted by anna open → ", "card.imported by import", "card.labeled by mona +ready",
		}, w.looks(r, last))
	})
}

// The hook follows another project. The issue's status on the old one was changed later.
func TestCardsMoveToTheStatusOnAnotherProject(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, all, r, _ := w.onProject(2)
	q := w.Project("octo", "Other", "Later", "Now")
	q.Move("mona", all[0], "Later")
	q.Move("mona", all[1], "Later")
	w.Held()
	w.pass(time.Minute)
	p.Move("mona", all[0], "Ready")
	w.deliverItems(r)
	w.connect(func(h *trigger.HookSpec) { h.Project = q.URL })
	w.looks(r, 0)
	require.Empty(t, w.follow().Problem)
	require.Equal(t, []string{"hello#1 later", "hello#2 later"}, w.cards())
}

// A person moves a card here to Ready. In the second in which triggerd writes that, a bot moves the issue to Done on
// GitHub, either right before or right after.
func TestABotInTheSecondOfAWrite(t *testing.T) {
	t.Parallel()
	for name, last := range map[string]string{"before": "Ready", "after": "Done"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			p, all, r, _ := w.onProject(1)
			p.AddStatus("Done")
			w.pass(provider.PollEveryDefault)
			r.rounds()
			w.pass(time.Minute)
			hook, err := w.store.Hooks().Get(t.Context(), tenant, hookID)
			require.NoError(t, err)
			m := mirror.Mapping(githubsync.NewMapping(hook, w.follow()))
			page, err := w.store.CardList(t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: "b~1", Limit: 5})
			require.NoError(t, err)
			change := func(f tracker.Changer) *tracker.Card {
				changed, err := r.Board.Change(t.Context(), tenant, page.Cards[0].ID, f)
				require.NoError(t, err)
				return changed.Card
			}
			write := mirror.Unsent(m, change(func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.ColumnID = "ready"
				return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"}}, nil
			}))[0]
			change(mirror.Sending(m, write, "row", w.now()))
			if last == "Ready" {
				p.Move("hubot[bot]", all[0], "Done")
			}
			p.Move(githubtest.Me, all[0], "Ready") // the request of triggerd
			change(mirror.Sent(m, write, githubsync.Written(githubsync.Write(write), w.now(), nil)))
			p.Move("hubot[bot]", all[0], last)
			w.deliverItems(r)
			w.looks(r, 0)
			require.Equal(t, last, p.Status(all[0]))
			require.Equal(t, []string{"hello#1 " + strings.ToLower(last)}, w.cards())
		})
	}
}

// The backup of a running database has read the cards before the log. So the log has a card that is not there.
func TestACardThatABackupLacks(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	r, _ := w.connected("octo/hello")
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "New"})
	w.deliver(w.Held()...)
	w.events(0)
	log, err := w.store.EventList(t.Context(), tenant, 0, 1000)
	require.NoError(t, err)
	hook, err := w.store.Hooks().Get(t.Context(), tenant, hookID)
	require.NoError(t, err)
	board, err := w.store.Boards().Get(t.Context(), tenant, "b~1")
	require.NoError(t, err)
	r.kill()

	w.store = newMem() // the restored database
	hook.Revision, board.Revision = 1, 1
	require.NoError(t, w.store.Hooks().Save(t.Context(), hook))
	require.NoError(t, w.store.Boards().Save(t.Context(), board))
	require.NoError(t, w.store.EventInsertMany(t.Context(), tenant, log))
	w.pass(time.Hour)
	issue.Label("mona", "agent")
	w.deliver(w.Held()...)
	require.Equal(t, []string{"hello#1 open: agent"}, w.cards())
}
