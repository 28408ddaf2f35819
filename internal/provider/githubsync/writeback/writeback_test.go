package writeback_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/githubsync/writeback"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const tenant = "acme"

// plain seals nothing.
type plain struct{}

func (plain) Seal(_ string, secret []byte) (trigger.Sealed, error) {
	return trigger.Sealed(secret), nil
}
func (plain) Open(_ string, s trigger.Sealed) ([]byte, error) { return []byte(s), nil }

// ahead is a store whose clock can be put forward. Each turn that a request to GitHub gets puts it
// forward by a second: nobody has to wait for the next turn.
type ahead struct {
	trigger.Store
	by atomic.Int64
}

func (a *ahead) pass(d time.Duration) { a.by.Add(int64(d)) }

func (a *ahead) Now() time.Time { return a.Store.Now().Add(time.Duration(a.by.Load())) }

func (a *ahead) HookStates() trigger.Table[trigger.HookState] {
	return intercept.Table(a.Store.HookStates(), func(_ context.Context, call, id string, do func() error) error {
		err := do()
		if err == nil && call == "Save" && strings.Contains(id, "/quota") {
			a.pass(time.Second)
		}
		return err
	})
}

// world is a board that follows GitHub, and writes there.
type world struct {
	gh     *githubtest.GitHub
	repo   *githubtest.Repo
	hook   *trigger.Hook
	store  *ahead
	engine *engine.Engine
	writer *writeback.Writer
	access *access.Access
	follow *trigger.HookFollow
}

func newWorld(t *testing.T, with ...func(w *world)) *world {
	t.Helper()
	t.Parallel()
	gh := githubtest.New(t)
	w := &world{gh: gh, repo: gh.Repo("octo/hello"), store: &ahead{Store: boardmem.New()}}
	gh.Clock(w.store.Now)
	w.hook = &trigger.Hook{TenantID: tenant, ID: "issues", Revision: 1, Token: trigger.Sealed(githubtest.FineToken), HookSpec: trigger.HookSpec{
		Provider: "github", BoardID: "b1", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}, Server: gh.URL,
	}}
	for _, f := range with {
		f(w)
	}
	transport := launch.NewHTTP(launch.HTTPParams{Timeout: wait.Deadline, Networks: launch.Loopback})
	t.Cleanup(transport.Close)
	w.engine = engine.New(engine.Params{Store: w.store, Sealer: plain{}, Logger: zerolog.Nop()})
	w.access = access.New(w.store, plain{}, transport, zerolog.Nop())
	w.writer = &writeback.Writer{Store: w.store, Board: w.engine.Board, Access: w.access, Base: "https://triggerd.example.com"}
	require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
	gh.Hook("octo", "http://127.0.0.1:1/", "secret")
	gh.OnDelivery(func(d *githubtest.Delivery) { w.deliver(t, d) })
	return w
}

// onProject has the board follow a project with the statuses Todo, Ready and Done.
func onProject(p **githubtest.Project) func(w *world) {
	return func(w *world) {
		*p = w.gh.Project("octo", "Plan", "Todo", "Ready", "Done")
		w.hook.Project = (*p).URL
		w.hook.Repositories = []string{"octo/*"}
	}
}

// learn reads the project, as the follower does.
func (w *world) learn(t *testing.T) {
	t.Helper()
	client, err := w.access.Client(t.Context(), w.hook, "octo")
	require.NoError(t, err)
	p, err := client.Project(t.Context(), w.hook.Project)
	require.NoError(t, err)
	w.follow = &trigger.HookFollow{Project: w.hook.Project, ProjectID: p.ID, StatusFieldID: p.StatusFieldID}
	for _, s := range p.Statuses {
		w.follow.Statuses = append(w.follow.Statuses, trigger.HookStatus{ID: s.ID, Name: s.Name, Column: strings.ToLower(s.Name)})
	}
	require.NoError(t, w.store.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: tenant, ID: trigger.HookFollowID(w.hook.ID), Revision: 1, At: time.Now(), Follow: w.follow,
	}))
}

// deliver merges a webhook into its card.
func (w *world) deliver(t *testing.T, d *githubtest.Delivery) {
	ctx := context.WithoutCancel(t.Context())
	var issue *githubsync.IssueDelivery
	switch d.Event {
	case "issues", "pull_request":
		var err error
		if issue, err = githubsync.ParseIssue(d.Body); errors.Is(err, githubsync.ErrUnused) {
			return
		} else if err != nil {
			t.Error(err)
			return
		}
	case "projects_v2_item":
		moved, err := githubsync.ParseItem(d.Body)
		if err != nil || !moved.Concerns(w.follow) {
			return
		}
		client, err := w.access.Client(ctx, w.hook, "octo")
		if err != nil {
			t.Error(err)
			return
		}
		item, err := client.ProjectItem(ctx, moved.ItemID)
		if err == nil && item == nil { // it was taken off the project
			item, err = client.Content(ctx, moved.ContentID)
		}
		if err != nil || item == nil {
			t.Error(err)
			return
		}
		issue = moved.For(item, w.hook.ServerURL())
	default:
		return
	}
	_, err := w.engine.Board.Change(ctx, tenant, issue.CardID(tenant), mirror.Merge(mirror.Mapping(githubsync.NewMapping(w.hook, w.follow)), issue.Change(d.ID)))
	if err != nil {
		t.Error(d.Event, d.Action, err)
	}
}

// card returns the card of an issue.
func (w *world) card(t *testing.T, issue *githubtest.Issue) *tracker.Card {
	t.Helper()
	w.gh.Wait()
	page, err := w.store.CardList(t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: "b1", Limit: 100})
	require.NoError(t, err)
	for i := range page.Cards {
		if page.Cards[i].External.Number == int64(issue.Number) {
			card, err := tracker.CardGet(t.Context(), w.store, tenant, page.Cards[i].ID)
			require.NoError(t, err)
			return card
		}
	}
	t.Fatal("the issue has no card")
	return nil
}

// here changes the card on the board.
func (w *world) here(t *testing.T, issue *githubtest.Issue, kind tracker.Kind, f func(card *tracker.Card)) {
	t.Helper()
	_, err := w.engine.Board.Change(context.WithoutCancel(t.Context()), tenant, w.card(t, issue).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		f(card)
		return card, &tracker.BoardEvent{Kind: kind, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"}}, nil
	})
	require.NoError(t, err)
}

func (w *world) move(t *testing.T, issue *githubtest.Issue, column string) {
	t.Helper()
	w.here(t, issue, tracker.KindMoved, func(card *tracker.Card) { card.ColumnID = column })
}

func (w *world) label(t *testing.T, issue *githubtest.Issue, labels ...string) {
	t.Helper()
	w.here(t, issue, tracker.KindLabeled, func(card *tracker.Card) { card.Labels = labels })
}

// remove deletes the card, and not the issue.
func (w *world) remove(t *testing.T, issue *githubtest.Issue) {
	t.Helper()
	w.here(t, issue, tracker.KindDeleted, func(card *tracker.Card) { card.Deleted = true })
}

// claim makes the rows that are owed, and claims those that are due.
func (w *world) claim(t *testing.T) []trigger.Effect {
	t.Helper()
	ctx := t.Context()
	pending, err := w.store.CardsPending(ctx, w.store.Now().Add(time.Hour), 100)
	require.NoError(t, err)
	for _, p := range pending {
		_, err := w.engine.Board.Relay.Card(ctx, tenant, p.CardID)
		require.NoError(t, err)
	}
	for more := true; more; {
		d, err := w.engine.Tail.Drain(ctx, tenant)
		require.NoError(t, err)
		more = d.More || d.Moved
	}
	now := w.store.Now()
	rows, err := w.store.EffectClaim(ctx, trigger.ClaimParams{
		TenantID: tenant, Lane: trigger.LaneHook(w.hook.ID), Worker: "w", ClaimID: uuid.NewString(), Now: now, LeaseEnd: now.Add(time.Minute), Limit: 100,
	})
	require.NoError(t, err)
	return rows
}

// write carries a claimed row out. After an error it is due again.
func (w *world) write(t *testing.T, row *trigger.Effect) (trigger.Outcome, error) {
	t.Helper()
	outcome, _, err := w.writer.Write(t.Context(), row, nil)
	s := trigger.Settle{Fence: row.Fence(), At: w.store.Now(), To: trigger.StateDone, Outcome: outcome}
	if err != nil {
		s.To, s.NotBefore = trigger.StatePending, s.At
	}
	_, serr := w.store.EffectSettleMany(t.Context(), []trigger.Settle{s})
	require.NoError(t, serr)
	return outcome, err
}

// writeAll carries out all that is owed, also what has to wait a little, and returns the outcomes.
func (w *world) writeAll(t *testing.T) (outcomes []trigger.Outcome) {
	t.Helper()
	for range 20 {
		w.gh.Wait()
		rows := w.claim(t)
		if len(rows) == 0 {
			return outcomes
		}
		for i := range rows {
			outcome, err := w.write(t, &rows[i])
			if le := (*trigger.LaunchError)(nil); errors.As(err, &le) && le.Busy {
				continue
			}
			require.NoError(t, err)
			outcomes = append(outcomes, outcome)
		}
	}
	t.Fatal("it does not come to rest")
	return nil
}

func TestAMoveChangesTheStatus(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Add("mona", issue)
	p.Move("mona", issue, "Todo")
	require.Equal(t, "todo", w.card(t, issue).ColumnID)
	require.Empty(t, w.writeAll(t), "what GitHub has told is not written there")
	w.move(t, issue, "ready")
	w.move(t, issue, "done")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten, trigger.OutcomeUpToDate}, w.writeAll(t), "the first row writes the present status")
	require.Equal(t, "Done", p.Status(issue))
	require.Equal(t, "done", w.card(t, issue).ColumnID, "the echo moves nothing")
	require.False(t, issue.Closed())

	// An issue that is not on the project is added when its card is moved.
	other := w.repo.Open("mona", githubtest.IssueSpec{Title: "Another"})
	w.label(t, other, "idea")
	w.writeAll(t)
	require.False(t, p.Has(other))
	w.move(t, other, "ready")
	w.writeAll(t)
	require.Equal(t, "Ready", p.Status(other))
	require.Equal(t, "ready", w.card(t, other).ColumnID)
}

// Thousands of moves can wait. If each asked GitHub before its turn, that would use up the hourly limit.
func TestAMoveAsksNothingBeforeItsTurn(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.move(t, issue, "done")
	w.writeAll(t)
	w.move(t, issue, "ready")
	rows := w.claim(t)
	w.store.pass(-time.Minute) // the turns of the next minute are taken
	asked := w.gh.Count("")
	_, err := w.write(t, &rows[0])
	le := (*trigger.LaunchError)(nil)
	require.ErrorAs(t, err, &le)
	require.True(t, le.Busy)
	require.Equal(t, asked, w.gh.Count(""))
	w.store.pass(time.Minute)
	w.writeAll(t)
	require.Equal(t, "Ready", p.Status(issue))
}

// GitHub's own workflow gives an issue that comes to the project the status Todo, some time later.
func TestAWorkflowOfGitHubDoesNotMoveTheCardBack(t *testing.T) {
	t.Parallel()
	for name, webhooks := range map[string]func(w *world){
		"told":          func(w *world) { w.gh.Release() },
		"not told":      func(w *world) { w.gh.Held() }, // the projects of people send no webhooks
		"told too late": func(*world) {},
	} {
		t.Run(name, func(t *testing.T) {
			var p *githubtest.Project
			w := newWorld(t, onProject(&p))
			w.learn(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
			w.move(t, issue, "ready")
			w.gh.Hold()
			_, err := w.write(t, &w.claim(t)[0])
			le := (*trigger.LaunchError)(nil)
			require.ErrorAs(t, err, &le)
			require.Equal(t, 5*time.Second, le.RetryAfter)
			p.Move("github-project-automation[bot]", issue, "Todo")
			webhooks(w)
			require.Equal(t, "ready", w.card(t, issue).ColumnID)
			w.store.pass(le.RetryAfter)
			w.writeAll(t)
			w.gh.Release()
			require.Empty(t, w.writeAll(t))
			require.Equal(t, "Ready", p.Status(issue))
			require.Equal(t, "ready", w.card(t, issue).ColumnID)

			w.store.pass(time.Second)
			p.Move("github-project-automation[bot]", issue, "Done")
			require.Equal(t, "done", w.card(t, issue).ColumnID, "later the card follows workflows")
		})
	}
}

// loseMove moves the card of an issue to Ready. GitHub does so, too, but its answer and its webhook are lost.
func (w *world) loseMove(t *testing.T, issue *githubtest.Issue) {
	t.Helper()
	w.move(t, issue, "ready")
	w.gh.LoseAnswer("updateProjectV2ItemFieldValue")
	w.gh.Hold()
	_, err := w.write(t, &w.claim(t)[0])
	require.Error(t, err)
	w.gh.Held()
	w.gh.Release()
}

func TestAMoveAfterALostAnswer(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Move("mona", issue, "Todo")
	w.loseMove(t, issue)
	require.Equal(t, "Ready", p.Status(issue))
	w.move(t, issue, "done")
	w.store.pass(window.Request)
	w.writeAll(t)
	require.Equal(t, "Done", p.Status(issue), "it was triggerd itself that moved it to Ready")
	require.Equal(t, "done", w.card(t, issue).ColumnID)
}

// After a lost answer, somebody takes the status away on GitHub, or the issue off the project.
func TestAStatusThatIsGoneStaysGone(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*githubtest.Project, *githubtest.Issue){
		"no status": func(p *githubtest.Project, issue *githubtest.Issue) { p.Move("mona", issue, "") },
		"removed":   func(p *githubtest.Project, issue *githubtest.Issue) { p.Remove("mona", issue) },
	} {
		t.Run(name, func(t *testing.T) {
			var p *githubtest.Project
			w := newWorld(t, onProject(&p))
			w.learn(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
			p.Move("mona", issue, "Todo")
			w.loseMove(t, issue)
			leave(p, issue)
			had := p.Has(issue)
			w.store.pass(window.Request)
			w.writeAll(t)
			require.Equal(t, had, p.Has(issue))
			require.Empty(t, p.Status(issue))
			require.Equal(t, "todo", w.card(t, issue).ColumnID)
		})
	}
}

func TestAMoveClosesAndReopens(t *testing.T) {
	w := newWorld(t)
	issue, pull := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"}), w.repo.OpenPull("mona", githubtest.IssueSpec{Title: "A mend"})
	w.hook.PullRequests = true
	for column, closed := range map[string]bool{"doing": false, "done": true} {
		w.move(t, issue, column)
		w.move(t, pull, column)
		w.writeAll(t)
		require.Equal(t, closed, issue.Closed(), column)
		require.False(t, pull.Closed(), "a pull request is never closed")
		require.Equal(t, column, w.card(t, issue).ColumnID)
	}
	w.move(t, issue, "done")
	w.writeAll(t)
	w.move(t, issue, "todo")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	require.False(t, issue.Closed())
	require.Equal(t, "todo", w.card(t, issue).ColumnID)
}

// Somebody moves the issue on GitHub at the same time, and the webhook is still on its way.
func TestAMoveOnGitHubWins(t *testing.T) {
	var p *githubtest.Project
	w := newWorld(t, onProject(&p))
	w.learn(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	p.Add("mona", issue)
	p.Move("mona", issue, "Todo")
	w.gh.Wait()
	w.move(t, issue, "ready")
	w.gh.Hold()
	p.Move("mona", issue, "Done")
	rows := w.claim(t)
	require.Len(t, rows, 1)
	outcome, err := w.write(t, &rows[0])
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeUpToDate, outcome)
	require.Equal(t, "Done", p.Status(issue))
	w.gh.Release()
	require.Equal(t, "done", w.card(t, issue).ColumnID)
	require.Empty(t, w.writeAll(t))
}

func TestLabels(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"bug", "ship it"}})
	w.label(t, issue, "bug", "Idea")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeWritten}, w.writeAll(t))
	require.ElementsMatch(t, []string{"bug", "Idea"}, issue.Labels())
	require.Equal(t, []string{"bug", "Idea"}, w.card(t, issue).Labels)
	w.store.pass(3 * time.Second) // triggerd's own write counts as the last one of its second
	issue.Label("mona", "ship it")
	require.Equal(t, []string{"bug", "Idea", "ship it"}, w.card(t, issue).Labels, "set again, it counts again")
	require.Empty(t, w.writeAll(t))
}

// A label is set again here while GitHub takes it off.
func TestALabelThatIsSetAgainMeanwhile(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"ship"}})
	w.label(t, issue)
	id := w.card(t, issue).ID
	w.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation == "issues/remove-label" {
			_, err := w.engine.Board.Change(context.WithoutCancel(t.Context()), tenant, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.Labels = []string{"ship"}
				return card, &tracker.BoardEvent{Kind: tracker.KindLabeled, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"}}, nil
			})
			if err != nil {
				t.Error(err)
			}
		}
		return nil
	})
	w.writeAll(t)
	require.Equal(t, []string{"ship"}, issue.Labels())
	require.Equal(t, []string{"ship"}, w.card(t, issue).Labels)
}

// Answers get lost, GitHub has an outage, and limits are used up. In the end GitHub has it all, and the
// card has not changed.
func TestFaults(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(w *world) (over func()){
		"a lost answer about a label": func(w *world) func() { w.gh.LoseAnswer("issues/remove-label"); return func() {} },
		"a lost answer about another": func(w *world) func() { w.gh.LoseAnswer("issues/add-labels"); return func() {} },
		"a lost answer about a state": func(w *world) func() { w.gh.LoseAnswer("issues/update"); return func() {} },
		"an outage":                   func(w *world) func() { w.gh.Down(true); return func() { w.gh.Down(false) } },
		"a secondary limit": func(w *world) func() {
			w.gh.SlowDown(time.Minute)
			return func() { w.store.pass(time.Minute) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"ship"}})
			w.label(t, issue, "idea")
			w.move(t, issue, "done")
			over := fault(w)
			rows := w.claim(t)
			require.Len(t, rows, 2)
			failed := 0
			for i := range rows {
				if _, err := w.write(t, &rows[i]); err != nil {
					failed++
					le := (*trigger.LaunchError)(nil)
					require.ErrorAs(t, err, &le)
					require.False(t, le.Permanent)
					require.NotContains(t, err.Error(), githubtest.FineToken)
				}
			}
			require.Positive(t, failed)
			over()
			w.writeAll(t)
			require.True(t, issue.Closed())
			require.Equal(t, []string{"idea"}, issue.Labels())
			card := w.card(t, issue)
			require.Equal(t, "done", card.ColumnID)
			require.Equal(t, []string{"idea"}, card.Labels)
			require.Empty(t, w.writeAll(t), "the echoes end there")
		})
	}
}

// A worker that has lost its row to another one sends nothing more.
func TestWithoutItsClaimARowWritesNothing(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	w.move(t, issue, "done")
	rows := w.claim(t)
	now := w.store.Now().Add(time.Hour)
	taken, err := w.store.EffectReclaim(t.Context(), trigger.ClaimParams{TenantID: tenant, Lane: rows[0].Lane, Worker: "other", ClaimID: "other", Now: now, LeaseEnd: now.Add(time.Hour), Limit: 1})
	require.NoError(t, err)
	require.NotNil(t, taken)
	_, _, err = w.writer.Write(t.Context(), &rows[0], nil)
	require.ErrorIs(t, err, trigger.ErrFenceLost)
	require.False(t, issue.Closed())
}

func TestEachCanBeTurnedOff(t *testing.T) {
	w := newWorld(t, func(w *world) { w.hook.Writes = trigger.HookWrites{Moves: trigger.Off} })
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"ship"}})
	w.move(t, issue, "done")
	w.label(t, issue)
	w.writeAll(t)
	require.False(t, issue.Closed())
	require.Empty(t, issue.Labels())
	w.hook.Writes = trigger.HookWrites{Labels: trigger.Off}
	w.hook.Revision++
	require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
	w.label(t, issue, "idea")
	w.move(t, issue, "todo")
	w.move(t, issue, "done")
	w.writeAll(t)
	require.True(t, issue.Closed())
	require.Empty(t, issue.Labels())
}

// Without a token, what is still to be written ends, and the outcome says why.
func TestAHookWithoutATokenWritesNothing(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	w.move(t, issue, "done")
	rows := w.claim(t)
	w.hook.Token, w.hook.Revision = "", w.hook.Revision+1
	require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
	outcome, err := w.write(t, &rows[0])
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeHookChanged, outcome)
	require.False(t, issue.Closed())
}

// A token that may not write fails the row, which a person finds and replays.
func TestARefusalIsPermanent(t *testing.T) {
	w := newWorld(t, func(w *world) { w.hook.Token = trigger.Sealed(w.gh.NewToken("mona", "issues:read", "metadata:read")) })
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	w.move(t, issue, "done")
	_, _, err := w.writer.Write(t.Context(), &w.claim(t)[0], nil)
	le := (*trigger.LaunchError)(nil)
	require.ErrorAs(t, err, &le)
	require.True(t, le.Permanent)
	require.False(t, issue.Closed())
	w.move(t, issue, "todo")
	require.Equal(t, []trigger.Outcome{trigger.OutcomeUpToDate}, w.writeAll(t), "the next row does not wait for the first")
}

// GitHub refuses a label. The others that were set with it are written.
func TestARefusedLabelHoldsUpNoOther(t *testing.T) {
	w := newWorld(t)
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	w.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation == "issues/add-labels" && slices.Contains(r.Body["labels"].([]any), any("a")) {
			return &githubtest.Answer{Status: 422, Body: map[string]any{"message": "Validation Failed", "documentation_url": "https://docs.github.com/rest"}}
		}
		return nil
	})
	w.label(t, issue, "a", "b")
	_, err := w.write(t, &w.claim(t)[0])
	require.ErrorContains(t, err, "422")
	require.Equal(t, []string{"b"}, issue.Labels())
}

// The card of a closed issue was moved on before the hook had a token. Later it gets a label.
func TestARowWritesWhatItsEventChanged(t *testing.T) {
	w := newWorld(t, func(w *world) { w.hook.Token = "" })
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	issue.Close("mona")
	w.move(t, issue, "released")
	w.writeAll(t)
	w.hook.Token, w.hook.Revision = trigger.Sealed(githubtest.FineToken), 2
	require.NoError(t, w.store.Hooks().Save(t.Context(), w.hook))
	w.label(t, issue, "v2")
	w.writeAll(t)
	require.Equal(t, []string{"v2"}, issue.Labels())
	require.True(t, issue.Closed(), "nobody has reopened it")
}

// The token can't see the project. Labels need none, and a move fails like any other.
func TestAProjectThatCanNotBeRead(t *testing.T) {
	w := newWorld(t, func(w *world) {
		w.hook.Project, w.hook.Repositories = w.gh.URL+"/orgs/octo/projects/5", []string{"octo/*"}
	})
	issue := w.repo.Open("mona", githubtest.IssueSpec{Title: "A bug", Labels: []string{"ship"}})
	w.label(t, issue)
	w.writeAll(t)
	require.Empty(t, issue.Labels())
	w.move(t, issue, "done")
	_, err := w.write(t, &w.claim(t)[0])
	le := (*trigger.LaunchError)(nil)
	require.ErrorAs(t, err, &le)
	require.False(t, le.Busy || le.Permanent)
	require.False(t, issue.Closed())
}
