package cuts

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const tenant = "acme"

// step is something that a person, a bot or GitHub does. After an error they do it again.
type step func(ctx context.Context, w *world, r *replica) error

// story is something that triggerd does from its beginning to its end.
type story struct {
	name  string
	setup func(w *world)
	steps []step
	// owed is how many launches the bots have to accept.
	owed  int
	check func(w *world)
}

var errNotYet = errors.New("not yet")

var stories = []story{
	moveStory,
	pollStory,
	{
		name:  "launch",
		setup: func(w *world) { w.bot("bot"); w.subscribe("s1", "bot") },
		steps: []step{createCard("c1", "bug")}, owed: 1,
	},
	{
		name: "one-shot",
		setup: func(w *world) {
			w.bot("bot")
			w.subscribe("s1", "bot", func(s *trigger.Subscription) { s.Consume = []string{"bug"} })
			w.subscribe("s2", "bot", func(s *trigger.Subscription) { s.Consume = []string{"bug"} })
		},
		steps: []step{createCard("c1", "bug")}, owed: 1,
		check: func(w *world) {
			card, err := tracker.CardGet(w.t.Context(), w.store, tenant, "c1")
			require.NoError(w.t, err)
			require.Empty(w.t, card.Labels)
			require.Equal(w.t, 1, w.kinds()[tracker.KindUnlabeled], "the label was taken off once")
		},
	},
	{
		name: "unsafe",
		setup: func(w *world) {
			w.bot("bot", func(b *trigger.Bot) { b.Replay = trigger.ReplayUnsafe })
			w.subscribe("s1", "bot")
		},
		steps: []step{createCard("c1", "bug")}, owed: 1,
	},
	{
		name: "pull",
		setup: func(w *world) {
			w.fetches = true
			w.bot("bot", func(b *trigger.Bot) { b.Kind, b.URL = trigger.BotPull, "" })
			w.subscribe("s1", "bot")
		},
		steps: []step{createCard("c1", "bug"), fetchAndWork}, owed: 1,
		check: func(w *world) { require.Equal(w.t, 1, w.kinds()[trigger.KindRunSucceeded]) },
	},
	{
		name: "schedule",
		setup: func(w *world) {
			w.bot("bot")
			now := w.store.Now()
			s := &trigger.Subscription{TenantID: tenant, ID: "s1", SubscriptionSpec: trigger.SubscriptionSpec{
				BotID: "bot", On: trigger.EventFilter{Schedule: fmt.Sprintf("%d %d %d %d *", now.Minute(), now.Hour(), now.Day(), now.Month())},
			}}
			s.Edited(now.Add(-time.Minute))
			require.NoError(w.t, w.store.Subscriptions().Save(w.t.Context(), s))
		},
		owed: 1,
	},
	{
		name: "reports",
		setup: func(w *world) {
			w.bot("bot", func(b *trigger.Bot) { b.Reports = true })
			w.subscribe("s1", "bot")
			w.bot("next")
			w.subscribe("s2", "next", func(s *trigger.Subscription) {
				s.If, s.On.Kinds = trigger.Conditions{}, []tracker.Kind{trigger.KindRunSucceeded}
			})
		},
		steps: []step{createCard("c1", "bug"), report(trigger.RunGoing), report(trigger.RunSucceeded)}, owed: 2,
		check: func(w *world) { require.Equal(w.t, 1, w.kinds()[trigger.KindRunSucceeded]) },
	},
	{
		name: "replay",
		setup: func(w *world) {
			w.bot("bot")
			w.subscribe("s1", "bot")
			w.bots.answer = func(trigger.LaunchRequest, int) error { return &trigger.LaunchError{Message: "no", Permanent: true} }
			first := newReplica(w.store, "earlier", link{w.bots, func() bool { return false }}, engine.Timing{Poll: 20 * time.Millisecond})
			stop := first.start(w.t, first.Tail, first.Worker)
			defer stop()
			require.NoError(w.t, createCard("c1", "bug")(w.t.Context(), w, first))
			w.await("a failed row", func() bool { rows := w.rows(); return len(rows) == 1 && rows[0].State == trigger.StateFailed })
			w.bots.answer = nil
		},
		steps: []step{func(ctx context.Context, w *world, r *replica) error {
			row := w.rows()[0]
			_, err := r.dead.Decide(ctx, trigger.Decision{TenantID: tenant, EffectID: row.ID, Action: trigger.ActionReplay, By: "mona"})
			if errors.As(err, new(*trigger.RefusedError)) { // it was replayed
				err = nil
			}
			return err
		}},
		owed: 1,
	},
	{
		name: "projection",
		setup: func(w *world) {
			for id, column := range map[string]string{"b1": "open", "b2": "inbox"} {
				require.NoError(w.t, w.store.Boards().Save(w.t.Context(), &tracker.Board{
					TenantID: tenant, ID: id, Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: column}}},
				}))
			}
			require.NoError(w.t, w.store.Projections().Save(w.t.Context(), &trigger.Projection{
				TenantID: tenant, ID: "p1", Revision: 1,
				ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "b1", ToBoardID: "b2", Columns: map[string]string{"open": "inbox"}},
			}))
			w.bot("bot")
			w.subscribe("s1", "bot", func(s *trigger.Subscription) { s.On.BoardID = "b1" })
		},
		steps: []step{createCard("c1", "bug")}, owed: 1,
		check: func(w *world) { require.Equal(w.t, 2, w.kinds()[tracker.KindCreated], "the card and its mirror") },
	},
	{
		name: "github",
		setup: func(w *world) {
			require.NoError(w.t, w.store.Boards().Save(w.t.Context(), &tracker.Board{
				TenantID: tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "done", Terminal: true}}},
			}))
			require.NoError(w.t, w.store.Hooks().Save(w.t.Context(), &trigger.Hook{
				TenantID: tenant, ID: "hook", Revision: 1, Secret: "s",
				HookSpec: trigger.HookSpec{Provider: githubsync.Provider, BoardID: "b1", Columns: trigger.HookColumns{Open: "open", Closed: "done"}},
			}))
			w.bot("bot")
			w.subscribe("s1", "bot", func(s *trigger.Subscription) { s.If = trigger.Conditions{} })
		},
		steps: []step{deliver}, owed: 1,
	},
}

func createCard(id, label string) step {
	return func(ctx context.Context, _ *world, r *replica) error {
		_, err := r.Board.Change(ctx, tenant, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			if card != nil {
				return nil, nil, nil
			}
			return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "A card", Labels: []string{label}},
				&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ToColumn: "open"}, nil
		})
		if err == nil {
			_, _ = r.Board.Relay.Card(ctx, tenant, id) // a sweeper does it if this fails
		}
		return err
	}
}

// report reports about the run that the bot was launched for.
func report(state trigger.RunState) step {
	return func(ctx context.Context, w *world, r *replica) error {
		for _, l := range w.bots.accepted() {
			if l.BotID == "bot" {
				_, err := r.Runs.Report(ctx, tenant, l.EffectID, l.Generation, &trigger.Report{State: state})
				if errors.Is(err, trigger.ErrStop) { // a later report was first, or the answer to this one was lost
					err = nil
				}
				return err
			}
		}
		return errNotYet
	}
}

// fetchAndWork fetches a launch, and reports that it begins and has succeeded, as an instance of the
// bot does. It repeats what was not answered.
func fetchAndWork(ctx context.Context, w *world, r *replica) error {
	if w.fetched == nil {
		bot, err := w.store.Bots().Get(ctx, tenant, "bot")
		require.NoError(w.t, err)
		wait, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
		defer cancel()
		got, err := r.Worker.Fetch(wait, bot, engine.Fetch{ID: "f1", Instance: "one", Max: 1})
		if err != nil || len(got) == 0 {
			return cmp.Or(err, errNotYet)
		}
		w.fetched = &got[0]
	}
	for _, state := range []trigger.RunState{trigger.RunGoing, trigger.RunSucceeded} {
		_, err := r.Runs.Report(ctx, tenant, w.fetched.Key, w.fetched.Generation, &trigger.Report{State: state, Claim: "fetch-f1"})
		switch stop := errors.Is(err, trigger.ErrStop); {
		case stop && w.bots.has(w.fetched.Key): // the answer to an earlier report was lost
			return nil
		case stop: // it is not this instance's any more
			w.fetched = nil
			return err
		case err != nil:
			return err
		}
		w.bots.accept(trigger.LaunchRequest{Key: w.fetched.Key, BotID: "bot"})
	}
	return nil
}

// deliver delivers a new issue, as GitHub does.
func deliver(ctx context.Context, w *world, r *replica) error {
	payload := servertest.Payload(w.t, "issues.opened")
	req := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/tenants/"+tenant+"/hooks/hook", bytes.NewReader(payload))
	req.Header.Set(githubsync.HeaderEvent, "issues")
	req.Header.Set(githubsync.HeaderDelivery, "72d3162e-cc78-11e3-81ab-4c9367dc0958")
	req.Header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte("s"), payload))
	req.Header.Set("Content-Type", "application/json")
	mux := http.NewServeMux()
	mux.Handle("POST "+inbound.Route, r.hooks)
	answer := httptest.NewRecorder()
	mux.ServeHTTP(answer, req)
	if answer.Code != http.StatusAccepted {
		return fmt.Errorf("status %d: %s", answer.Code, answer.Body)
	}
	return nil
}
