package postgresapp

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// These are the fields of two triggers. Each text names the move that has caused it.
	commenting = `"do": {"comment": "${actor.id}"}, "max_per_card": 0`
	noting     = `"bot": "note", "args": {"text": "${actor.id}"}, "max_per_card": 0`
)

var mishaps = []mishap{errorPage, rollsBack, failsAfterCommit, commitsLate, hangsFirst, hangsInside, dies, diesAfterCommit}

func (w *world) moveAs(actor, key, list string) {
	w.t.Helper()
	w.write(actor, "update task set list_id = $2 where id = $1", key, list)
}

// awaitDelivered waits until no launch of a team is left.
func (w *world) awaitDelivered(team testpg.Team, triggers ...string) {
	w.t.Helper()
	for range 200 {
		time.Sleep(20 * time.Second)
		isOpen := func(name string) bool {
			return slices.ContainsFunc(w.launchesOf(team, name), func(row trigger.Effect) bool { return row.State != trigger.StateDone })
		}
		if !slices.ContainsFunc(triggers, isOpen) {
			return
		}
	}
	require.Fail(w.t, "some launches are not delivered", w.call("GET /v1/tenants/"+team.ID+"/status", ""))
}

func TestW40_AResultAndAnActionArriveAsTickets(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.useHandler()
		w.start("one")
		team := w.imported(1)
		key := team.Cards[0]
		w.addTrigger(team, "claim", team.Doing, fmt.Sprintf(`"do": {"add_labels": [%q], "comment": "Claimed."}`, team.Labels[0]))
		w.addTrigger(team, "note", team.Doing, noting)
		w.moveAs("ann", key, team.Doing)

		wait.Until(t, "the action", func() bool { return len(w.notes(team)) > 0 })
		require.Equal(t, key, testpg.Value[string](w.app, "select key from performed where note = 'ann'"))
		require.Equal(t, []string{"Claimed."}, w.comments(team))
		require.Equal(t, team.Labels[:1], testpg.Values[string](w.app, "select label_id::text from task_label"))
		require.Empty(t, testpg.Values[string](w.app, "select id from triggerd.tickets where launch::text ~ 'Claimed|ann'"))
		require.Contains(t, w.call("POST /v1/tenants/"+team.ID+"/bots/note/test", ""), `"accepted":true`)
		require.Len(t, w.notes(team), 1)
	})
}

func TestW40_OnlyACommitDelivers(t *testing.T) { //nolint:tparallel // withHandler calls t.Parallel
	t.Parallel()
	for _, m := range mishaps {
		t.Run(string(m), func(t *testing.T) {
			withHandler(t, func(t *testing.T, w *world, h *appHandler) {
				team := w.imported(2)
				w.addTrigger(team, "comment", team.Doing, commenting)
				w.addTrigger(team, "note", team.Review, noting)
				for i, list := range []string{team.Doing, team.Review} {
					h.change(func() {
						h.before = func() mishap {
							h.before = nil
							return m
						}
					})
					w.moveAs("ann", team.Cards[i], list)
					w.awaitDelivered(team, "sync", "note")
					time.Sleep(2 * handlerTimeout)
				}
				require.Equal(t, []string{"ann"}, w.comments(team))
				require.Equal(t, []string{"ann"}, w.notes(team))
				if commits := m == failsAfterCommit || m == commitsLate || m == diesAfterCommit; commits {
					require.Empty(t, w.launchesOf(team, "note")[0].Errors)
					require.Equal(t, 2, h.requestCount())
				}
			})
		})
	}
}

func TestW40_ASignedFeedsSuccessNeedsItsCommit(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, h *appHandler) {
		team := w.provision(2)
		w.addTrigger(team, "comment", team.Doing, commenting)
		w.addTrigger(team, "label", team.Review, fmt.Sprintf(`"do": {"add_labels": [%q]}`, team.Labels[0]))
		h.always(rollsBack)
		w.moveAs("ann", team.Cards[0], team.Doing)
		w.moveAs("ann", team.Cards[1], team.Review)
		time.Sleep(settles)
		launches := w.launchesOf(team, "sync")
		require.Len(t, launches, 2)
		for i := range launches {
			require.NotEmpty(t, launches[i].Errors)
			require.Contains(t, launches[i].Errors[0].Message, "didn't commit the result")
		}

		h.always(noMishap)
		w.awaitDelivered(team, "sync")
		require.Equal(t, []string{"ann"}, w.comments(team))
		w.checkCopies(team)
	})
}

func TestW40_ADeclinedActionIsTheMembersProblemUntilARetry(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, h *appHandler) {
		team := w.imported(1)
		member := w.signIn(w.link(team, team.People[0]))
		member.call("POST /v1/tenants/"+team.ID+"/subscriptions",
			fmt.Sprintf(`{"name": "note", "on": {"board": %q, "to": %q}, "bot": "note", "args": {"text": "hello"}}`, team.Board, team.Doing))
		h.change(func() { h.declines["hello"] = true })
		w.moveAs("ann", team.Cards[0], team.Doing)
		banner := func() []string {
			return testpg.Values[string](w.app, "select summary from triggerd.member_problems($1)", team.ID)
		}
		wait.Until(t, "the banner", func() bool { return len(banner()) > 0 })
		require.Contains(t, banner()[0], "the notebook is full")
		require.Equal(t, 1, h.requestCount())

		h.change(func() { clear(h.declines) })
		member.call("POST /v1/tenants/"+team.ID+"/effects/"+url.PathEscape(w.launchesOf(team, "note")[0].ID)+"/replay", "{}")
		wait.Until(t, "the end of the banner", func() bool { return len(banner()) == 0 })
		require.Equal(t, []string{"hello"}, w.notes(team))
	})
}

func TestW40_AReplicaSendsOneRequestAtATimeForATenant(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, h *appHandler) {
		team := w.imported(10)
		w.addTrigger(team, "comment", team.Doing, commenting)
		h.always(commitsLate)
		w.write("ann", "update task set list_id = $1", team.Doing)
		w.awaitDelivered(team, "sync")
		require.Len(t, w.comments(team), 10)
		require.Equal(t, 10, h.requestCount(), "a handler has waited for the tenant's lock in vain")
	})
}

func TestW40_AFailingCardOrTenantBlocksNoOther(t *testing.T) { //nolint:tparallel // withHandler calls t.Parallel
	t.Parallel()
	for _, m := range []mishap{rollsBack, dies} {
		t.Run(string(m), func(t *testing.T) {
			withHandler(t, func(t *testing.T, w *world, h *appHandler) {
				team, hanging := w.imported(2), w.imported(1)
				w.addTrigger(team, "comment", team.Doing, commenting)
				w.addTrigger(hanging, "comment", hanging.Doing, commenting)
				h.change(func() {
					h.after = func(got received) mishap {
						return map[string]mishap{team.Cards[0]: m, hanging.Cards[0]: hangsInside}[got.Key]
					}
				})
				for range 12 {
					w.moveAs("bad", team.Cards[0], team.Doing)
					w.moveAs("bad", team.Cards[0], team.Todo)
				}
				time.Sleep(5 * time.Minute)
				w.moveAs("ann", hanging.Cards[0], hanging.Doing)
				time.Sleep(settles)
				w.moveAs("ann", team.Cards[1], team.Doing)
				time.Sleep(4 * settles)
				require.Equal(t, []string{"ann"}, w.comments(team))
			})
		})
	}
}

func TestStatusNamesAFailingHandlerOnce(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, h *appHandler) {
		h.always(errorPage)
		for range 3 {
			team := w.imported(2)
			w.addTrigger(team, "comment", team.Doing, commenting)
			w.addTrigger(team, "note", team.Review, noting)
			w.moveAs("ann", team.Cards[0], team.Doing)
			w.moveAs("ann", team.Cards[1], team.Review)
		}
		time.Sleep(2 * time.Minute)
		report := w.status("/v1")
		require.Len(t, report.Outages.Causes, 1)
		outage := report.Outages.Causes[0]
		require.Equal(t, 3, outage.Tenants)
		require.Contains(t, outage.Error, "the application's handler at app.example returned 200 OK, but didn't receive the ticket")
		for _, trouble := range report.Troubles {
			require.Equal(t, outage.ID, trouble.OutageID, "%+v", trouble)
		}
	})
}

// Two replicas deliver to a handler that often fails, and are killed while they do.
func TestW40_RandomMishapsLoseAndRepeatNothing(t *testing.T) { //nolint:tparallel // withHandler calls t.Parallel
	tier.Slow(t)
	t.Parallel()
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](2); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			withHandler(t, func(t *testing.T, w *world, h *appHandler) { playMishaps(t, w, h, rand.New(rand.NewPCG(seed, 3))) })
		})
	}
}

func playMishaps(t *testing.T, w *world, h *appHandler, r *rand.Rand) {
	t.Helper()
	const moves, movesPerKill = 90, 15
	replicas := []*replica{w.replica, w.start("two")}
	teams := []testpg.Team{w.imported(4), w.provision(4)} // with tickets, and with a signed feed
	for _, team := range teams {
		w.addTrigger(team, "comment", team.Doing, commenting)
		w.addTrigger(team, "claim", team.Doing, fmt.Sprintf(`"do": {"add_labels": [%q], "assign": [%q]}, "max_per_card": 0`, team.Labels[0], team.People[1]))
		w.addTrigger(team, "free", team.Todo, fmt.Sprintf(`"do": {"remove_labels": [%q], "due": "3d"}, "max_per_card": 0`, team.Labels[0]))
	}
	w.addTrigger(teams[0], "note", teams[0].Review, noting)
	happened := make(map[mishap]bool)
	next := slices.Concat(mishaps, make([]mishap, len(mishaps)))
	shuffler := rand.New(rand.NewPCG(r.Uint64(), 4))
	h.change(func() {
		h.before = func() mishap {
			if h.requests%len(next) == 1 {
				shuffler.Shuffle(len(next), func(i, j int) { next[i], next[j] = next[j], next[i] })
			}
			m := next[h.requests%len(next)]
			happened[m] = true
			return m
		}
	})

	entered := make(map[string][]string) // the actors of the moves, by list
	for i := range moves {
		team := teams[r.IntN(len(teams))]
		key := team.Cards[r.IntN(len(team.Cards))]
		from := testpg.Value[string](w.app, "select list_id::text from task where id = $1", key)
		others := slices.DeleteFunc([]string{team.Todo, team.Doing, team.Review}, func(list string) bool { return list == from })
		to, actor := others[r.IntN(len(others))], fmt.Sprintf("person-%03d", i)
		w.awaitNoHandlerOn(key)
		w.moveAs(actor, key, to)
		entered[to] = append(entered[to], actor)
		time.Sleep(time.Duration(r.IntN(4000)) * time.Millisecond)
		if i%movesPerKill == movesPerKill-1 {
			victim := r.IntN(len(replicas))
			replicas[victim].postgres.isDead.Store(true)
			time.Sleep(settles)
			replicas[victim].Stop()
			replicas[victim] = w.start("replica-" + strconv.Itoa(i))
		}
	}
	time.Sleep(3 * time.Minute)
	h.always(noMishap)

	w.awaitDelivered(teams[0], "sync", "note")
	w.awaitDelivered(teams[1], "sync")
	assert.Equal(t, entered[teams[0].Review], w.notes(teams[0]))
	for _, team := range teams {
		assert.Equal(t, entered[team.Doing], w.comments(team))
		w.awaitReader(team)
		w.checkCopies(team)
	}
	assert.Len(t, happened, len(mishaps)+1)
	assert.Empty(t, testpg.Values[string](w.app, "select launch::text from triggerd.tickets where launch is not null"))
	assert.NotContains(t, w.logs.String(), `"ticket"`)
}

// awaitNoHandlerOn waits while a hanging handler has a card's row locked. A person's write would stop the virtual clock.
func (w *world) awaitNoHandlerOn(key string) {
	w.t.Helper()
	wait.Until(w.t, "the card's row", func() bool {
		return len(testpg.Values[string](w.app, "select id::text from task where id = $1 for no key update skip locked", key)) > 0
	})
}
