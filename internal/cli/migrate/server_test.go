package migrate

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const acme = "/v1/tenants/acme"

func TestMigrate_TheServerContinues(t *testing.T) { //nolint:tparallel // its steps build on each other
	t.Parallel()
	d := readFixture(t).age().load(t)
	checkServer(t, d, d.migrate(t))
}

// replica is a server on a migrated database.
type replica struct {
	client
	*database
	store  *boardmongo.Store
	sealer trigger.Sealer

	mu       sync.Mutex
	launches map[string][]trigger.LaunchRequest // by card
}

func (r *replica) Launch(_ context.Context, req trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	err := json.Unmarshal([]byte(req.Body), &body)
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.launches[body.Card.ID] = append(r.launches[body.Card.ID], req)
	}
	return trigger.Launched{}, err
}

// launched waits until the card has no work left, and returns its launches since the migration.
func (r *replica) launched(t *testing.T, cardID string) []trigger.LaunchRequest {
	t.Helper()
	wait.Until(t, "the rows of "+cardID, func() bool {
		if len(card(t, r.store, cardID).Pending) > 0 {
			return false
		}
		head, err := r.store.HeadGet(t.Context(), "acme")
		require.NoError(t, err)
		return !head.Dirty && !slices.ContainsFunc(rows(t, r.store, cardID), func(row trigger.Effect) bool {
			return row.State.Live() || row.State == trigger.StateHeld
		})
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.launches[cardID])
}

func checkServer(t *testing.T, d *database, store *boardmongo.Store) {
	t.Helper()
	r := &replica{database: d, store: store, launches: map[string][]trigger.LaunchRequest{}}
	var err error
	r.sealer, err = seal.Parse(sealKey)
	require.NoError(t, err)
	// The tail reads all events again, as it does some after a crash. It must find their rows.
	d.set(t, collHeads, object{"_id": "acme"}, object{"cursor": int64(0), "dirty": true, "drain_after": time.Now().Add(-time.Minute)})
	transport := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	defer transport.Close()
	p := server.Params{Store: store, Sealer: r.sealer, Launcher: r, GitHub: transport, Logger: zerolog.New(zerolog.NewTestWriter(t)).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", Name: "new", Timing: server.TimingDefault()}
	p.Timing.Poll = 20 * time.Millisecond
	p.Timing.GitHubEvery = time.Second
	s, err := server.New(p)
	require.NoError(t, err)
	require.NoError(t, s.Start(t.Context()))
	defer s.Stop()
	r.client = client{"http://" + s.Addr(), d.Admin}

	t.Run("owed launches", r.checkLaunches)
	t.Run("one-shot labels", r.checkLabels)
	t.Run("configuration", r.checkConfiguration)
	t.Run("webhooks", r.checkWebhooks)
	t.Run("import", r.checkImport)
	s.Stop()
	report, err := (&ops.Fsck{Store: store, IsSealed: seal.IsSealed}).Check(t.Context())
	require.NoError(t, err)
	require.Empty(t, report.Findings)
}

func (r *replica) checkLaunches(t *testing.T) {
	key, err := launch.ParseSecret(botSecret)
	require.NoError(t, err)
	require.Equal(t, trigger.ReasonPaused, rows(t, r.store, r.Cards["held"])[0].Reason)
	r.send(t, "POST", acme+"/subscriptions/held/resume", object{})
	bulks, err := r.store.Bulks().List(t.Context(), "acme")
	require.NoError(t, err)
	r.send(t, "POST", acme+"/effects/bulk/"+bulks[0].ID+"/run", object{"digest": bulks[0].Digest})
	for _, title := range []string{"retry", "spent", "failed", "held"} {
		got := r.launched(t, r.Cards[title])
		require.Len(t, got, 1, title)
		require.Regexp(t, `^acme/\d+\|`+r.UUIDs["subscriptions/"+title]+"$", got[0].Key)
		require.Equal(t, key, got[0].Secret, title)
		if title != "held" {
			require.Equal(t, r.Bodies[got[0].Key], got[0].Body, title)
		}
		for _, id := range []string{trigger.ShortID(got[0].Key), got[0].Key} {
			require.Equal(t, got[0].Key, r.send(t, "GET", acme+"/effects/"+url.PathEscape(id), nil)["id"])
		}
		require.Equal(t, card(t, r.store, r.Cards[title]).Name(), rows(t, r.store, r.Cards[title])[0].Event.Card)
	}
	require.Len(t, r.launched(t, r.Cards["unread"]), 1)
	require.Empty(t, r.launched(t, r.Cards["done"]))
	require.Empty(t, r.launched(t, r.Cards["seen"]), "an event whose earlier state is unknown")
}

func (r *replica) checkLabels(t *testing.T) {
	require.Equal(t, trigger.StatePending, rows(t, r.store, r.Cards["twice"])[0].State, "the bot is paused")
	r.send(t, "DELETE", acme+"/bots/paused/pause", nil)
	require.Len(t, r.launched(t, r.Cards["twice"]), 2)
	require.Empty(t, r.launched(t, r.Cards["shared"]), "another trigger has consumed the label")
	require.Equal(t, []string{"Keep"}, card(t, r.store, r.Cards["twice"]).Labels)
}

func (r *replica) checkConfiguration(t *testing.T) {
	ctx := t.Context()
	created := r.send(t, "POST", acme+"/cards", object{"board": "work", "column": "todo", "title": "new", "labels": []string{"done"}})
	require.Equal(t, "work-11", created["name"])
	got := r.launched(t, created["id"].(string))
	require.Len(t, got, 1)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(got[0].Body), &body))
	require.Equal(t, map[string]string{"here": "yes", "board": r.UUIDs["boards/work"]}, body.Args)
	require.Contains(t, got[0].Body, `"vars":{"team":"core"}`)
	require.Regexp(t, `^\d+/done$`, trigger.ShortID(rows(t, r.store, created["id"].(string))[0].ID))

	r.send(t, "POST", acme+"/cards/"+r.Cards["mirrored"]+"/move", object{"column": "done"})
	r.launched(t, r.Cards["mirrored"])
	require.Equal(t, "done", card(t, r.store, r.Cards["mirrored"]+"@"+r.UUIDs["boards/plan"]).ColumnID)

	bot, err := r.store.Bots().Get(ctx, "acme", "good")
	require.NoError(t, err)
	changed, err := config.Bots.Secret(bot).Set(r.sealer, botSecret)
	require.NoError(t, err)
	require.False(t, changed, "format 1 stored the key of this secret")
	byBot, err := r.store.Subscriptions().Get(ctx, "acme", "by-bot")
	require.NoError(t, err)
	require.Equal(t, []string{bot.ID}, byBot.On.Actors)
	require.Empty(t, match.Faults(byBot))
	receipts, err := r.store.Receipts().List(ctx, "acme")
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(receipts, func(receipt trigger.Receipt) bool { return receipt.ResourceID == r.Cards["done"] }))
}

func (r *replica) checkWebhooks(t *testing.T) {
	bug := r.Cards["bug"]
	long := time.Now().Add(-24 * time.Hour)
	minute := func(n int) time.Time { return time.Now().Add(time.Duration(n-30) * time.Minute) }
	require.Equal(t, "duplicate", r.deliver(t, r.fixture, "delivery-1", "opened", "", issue{1, "bug", "open", []string{"Bug"}, long, long})["status"])
	r.deliver(t, r.fixture, "stale", "edited", "", issue{1, "stale", "closed", nil, long, long})
	require.Equal(t, "bug", card(t, r.store, bug).Title)

	require.Equal(t, bug, r.deliver(t, r.fixture, "new-1", "edited", "", issue{1, "edited", "open", []string{"Bug"}, long, minute(1)})["card_id"])
	require.Empty(t, r.launched(t, bug))
	c := card(t, r.store, bug)
	require.Equal(t, []any{"edited", "open", []string{"local"}, []string{"mona"}}, []any{c.Title, c.ColumnID, c.Labels, c.Assignees})
	r.deliver(t, r.fixture, "new-2", "unlabeled", "Bug", issue{1, "edited", "open", nil, long, minute(2)})
	r.deliver(t, r.fixture, "new-3", "labeled", "Bug", issue{1, "edited", "open", []string{"Bug"}, long, minute(3)})
	require.Len(t, r.launched(t, bug), 1)

	// This issue is closed, although its card was moved. The first delivery removes a label.
	seen := r.Cards["seen"]
	r.deliver(t, r.fixture, "new-4", "unlabeled", "Bug", issue{2, "seen", "closed", nil, long, minute(1)})
	require.Empty(t, r.launched(t, seen))
	c = card(t, r.store, seen)
	require.Equal(t, "later", c.ColumnID)
	require.Empty(t, c.Labels)
	r.deliver(t, r.fixture, "new-5", "reopened", "", issue{2, "seen", "open", nil, long, minute(2)})
	require.Equal(t, "open", card(t, r.store, seen).ColumnID)
}

// checkImport gives the hook a token. The import then finds the old cards, also as blockers.
func (r *replica) checkImport(t *testing.T) {
	ctx := t.Context()
	gh := githubtest.New(t)
	issues := gh.Repo("octo/hello").Fill(3, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "An issue", CreatedAt: time.Now().Add(-24 * time.Hour)}
	})
	issues[2].BlockBy("mona", issues[0])
	hook, err := r.store.Hooks().Get(ctx, "acme", "github")
	require.NoError(t, err)
	require.Equal(t, "https://git.example.com", hook.Server)
	hook.Token, err = r.sealer.Seal(trigger.HookOwner("acme", hook.ID), []byte(githubtest.Token))
	require.NoError(t, err)
	hook.Server = gh.URL
	hook.Repositories = []string{"octo/hello"}
	hook.Blockers = new(true)
	hook.UpdatedAt = time.Now().Add(time.Second)
	hook.Revision++
	require.NoError(t, r.store.Hooks().Save(ctx, hook))
	var cards []tracker.Card
	wait.Until(t, "the third issue and its blocker", func() bool {
		page, err := r.store.CardList(ctx, tracker.CardListParams{TenantID: "acme", BoardID: hook.BoardID, Limit: 10})
		require.NoError(t, err)
		cards = page.Cards
		return slices.ContainsFunc(cards, func(c tracker.Card) bool {
			return slices.Equal(card(t, r.store, c.ID).BlockerIDs(), []string{r.Cards["bug"]})
		})
	})
	require.Len(t, cards, 3)
}
