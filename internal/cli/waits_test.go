package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/internal/web"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// waitScene is a tenant with one launch, behind an API and a web UI. No engine runs, so nothing changes.
type waitScene struct {
	*servertest.Bundle
	t     *testing.T
	cli   *operator
	token string
	now   time.Time
	// These are stored by start.
	bot    trigger.Bot
	sub    trigger.Subscription
	row    trigger.Effect
	others []trigger.Effect
}

func newWaitScene(t *testing.T) *waitScene {
	t.Helper()
	return newWaitSceneOn(t, func(b *servertest.Bundle) trigger.Store { return b.Store })
}

// newWaitSceneOn is newWaitScene with another store behind the API.
func newWaitSceneOn(t *testing.T, store func(*servertest.Bundle) trigger.Store) *waitScene {
	t.Helper()
	s := &waitScene{Bundle: servertest.New(t), t: t}
	s.now = s.Mem.Now()
	handler := api.New(api.Params{Store: store(s.Bundle), Sealer: s.Sealer, Board: board.New(s.Mem, zerolog.Nop())})
	pages := web.New(web.Params{API: handler, Store: s.Mem})
	for _, prefix := range web.Prefixes {
		handler.Handle(prefix, pages.ServeHTTP)
	}
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	s.URL = server.URL
	var err error
	_, s.token, err = api.TokenCreate(t.Context(), s.Mem, api.TokenParams{Name: "lisa", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	s.cli = &operator{flags: []string{"--server", s.URL, "--token-file", queueFile(t, s.token), "--tenant", "acme"}}
	require.NoError(t, s.Mem.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: s.now.Add(time.Hour), Slots: 64}))

	s.bot = trigger.Bot{TenantID: "acme", ID: "crm", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1"}}
	s.sub = trigger.Subscription{TenantID: "acme", ID: "ship", Revision: 1}
	s.sub.BotID = "crm"
	s.sub.On = trigger.EventFilter{BoardID: "issues", Kinds: []tracker.Kind{tracker.KindLabeled}}
	s.cli.ok(t, "cards", "create", "One", "--board", "issues", "--column", "todo")
	var card struct{ ID string }
	require.NoError(t, json.Unmarshal([]byte(s.cli.ok(t, "cards", "show", "issues-1", "-o", "json")), &card))
	s.row = s.launch(1000, trigger.StatePending)
	s.row.CardID = card.ID
	s.row.Event.CardID = card.ID
	s.row.Event.Card = "issues-1"
	s.row.Event.BoardID = "issues"
	return s
}

func (s *waitScene) launch(seq int, state trigger.State) trigger.Effect {
	at := s.now.Add(-5 * time.Minute)
	return trigger.Effect{
		ID: trigger.EffectID(trigger.EventID("acme", int64(seq)), "ship"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot("crm"),
		State: state, SubscriptionID: "ship", BotID: "crm", EventSeq: int64(seq), Event: trigger.Event{TenantID: "acme", Seq: int64(seq)},
		CreatedAt: at, UpdatedAt: at, NotBefore: at, ClaimID: "claim",
	}
}

// other adds an earlier launch. The pointer is valid until the next call.
func (s *waitScene) other(state trigger.State) *trigger.Effect {
	s.others = append(s.others, s.launch(len(s.others)+10, state))
	return &s.others[len(s.others)-1]
}

func (s *waitScene) start() {
	ctx := s.t.Context()
	require.NoError(s.t, s.Mem.Bots().Save(ctx, &s.bot))
	require.NoError(s.t, s.Mem.Subscriptions().Save(ctx, &s.sub))
	_, err := s.Mem.EffectMaterialize(ctx, "acme", append(s.others, s.row))
	require.NoError(s.t, err)
}

func (s *waitScene) page(path string) string { return s.pageAt("/w/acme/" + path) }

func (s *waitScene) pageAt(path string) string {
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.URL+path, http.NoBody)
	require.NoError(s.t, err)
	req.AddCookie(&http.Cookie{Name: "triggerd", Value: s.token})
	got := s.Do(s.t, req)
	require.Equal(s.t, http.StatusOK, got.Status, path)
	return html.UnescapeString(got.Body)
}

// comment returns the cause that a tracker's comment gives.
func (s *waitScene) comment() string {
	row := s.row
	found, err := ops.WaitFor(s.t.Context(), s.Mem, &row)
	require.NoError(s.t, err)
	return wording.PostOf(&row, wording.Situation{Wait: found.Code, Trigger: &s.sub}).Why
}

func pausedFor(tenantID, botID string, d time.Duration) func(*waitScene) {
	return func(s *waitScene) {
		p := trigger.Pause{TenantID: tenantID, BotID: botID, By: "mona", At: s.now, Revision: 1}
		if d > 0 {
			p.By = trigger.PausedByTriggerd
			p.Until = s.now.Add(d)
		}
		require.NoError(s.t, s.Mem.Pauses().Save(s.t.Context(), &p))
	}
}

// fetchedBy gives the launch a person and a repository, and its bot some runners.
func fetchedBy(person, repository string, runners ...trigger.Instance) func(*waitScene) {
	return func(s *waitScene) {
		s.bot.BotSpec = trigger.BotSpec{Kind: trigger.BotPull}
		s.row.Person = person
		s.row.Repository = repository
		for i, runner := range runners {
			runner.TenantID = "acme"
			runner.BotID = "crm"
			runner.Name = strconv.Itoa(i)
			runner.At = s.now.Add(time.Hour)
			runner.Revision = 1
			require.NoError(s.t, s.Mem.Instances().Save(s.t.Context(), &runner))
		}
	}
}

// postponedBy gives the launch a cause in its stored form.
func postponedBy(cause, args string) func(*waitScene) {
	return func(s *waitScene) {
		s.row.NotBefore = s.now.Add(time.Hour)
		stored := fmt.Appendf(nil, `{"postponed":{"cause":%q,"args":{%s},"claim_id":"claim"}}`, cause, args)
		require.NoError(s.t, json.Unmarshal(stored, &s.row))
	}
}

func triggerPausedBy(by string) func(*waitScene) {
	return func(s *waitScene) {
		s.sub.Paused = true
		s.sub.PausedBy = by
	}
}

func (s *waitScene) useDailyLimit(limit, used int) {
	ctx := s.t.Context()
	tenant, err := s.Mem.Tenants().Get(ctx, "", "acme")
	require.NoError(s.t, err)
	tenant.LaunchesPerDay = limit
	tenant.Revision++
	require.NoError(s.t, s.Mem.Tenants().Save(ctx, tenant))
	for _, day := range []time.Time{s.now, s.now.AddDate(0, 0, 1)} { // the test may pass midnight
		require.NoError(s.t, s.Mem.Usage().Save(ctx, &trigger.Usage{TenantID: "acme", Day: day.Format(time.DateOnly), Launches: used, At: s.now, Revision: 1}))
	}
}

func (s *waitScene) useBudget() {
	s.bot.Reports = true
	s.bot.DailyBudget.Cost = 1
	at := s.now.Add(time.Hour)
	ended := s.other(trigger.StateDone)
	ended.UpdatedAt = at
	ended.Run = &trigger.Run{State: trigger.RunSucceeded, StartedAt: at, HeardAt: at, Usage: &trigger.RunUsage{Cost: new(2.0)}}
}

func (s *waitScene) useSlots() {
	s.bot.Reports = true
	s.bot.RunningMax = 1
	s.other(trigger.StateRunning).Slot = trigger.SlotID("acme", "crm", 1)
}

func (s *waitScene) keepSlotInDoubt() {
	s.bot.Reports = true
	s.bot.RunningMax = 1
	holder := s.other(trigger.StateDone)
	holder.Slot = trigger.SlotID("acme", "crm", 1)
	holder.DoubtUntil = s.now.Add(time.Hour)
}

func (s *waitScene) useRate() {
	s.bot.Rate = "1/h"
	_, ok, err := pace.NewBot(s.Mem, "acme", s.row.Lane).Await(s.t.Context(), botpace.Request{Rate: rate.Stored(s.bot.Rate)})
	require.NoError(s.t, err)
	require.True(s.t, ok)
}

func (s *waitScene) slowDown() {
	until := s.now.Add(time.Hour)
	require.NoError(s.t, pace.NewBot(s.Mem, "acme", s.row.Lane).Reject(s.t.Context(), botpace.Rejection{RestUntil: s.now, PausedUntil: until}))
	rest := trigger.Pause{TenantID: "acme", BotID: "crm", By: trigger.PausedByTriggerd, At: until.Add(-time.Second), Until: until, Cause: botpace.Busy, Revision: 1}
	require.NoError(s.t, s.Mem.Pauses().Save(s.t.Context(), &rest))
}

func (s *waitScene) deferRun() {
	s.row.NotBefore = s.now.Add(time.Hour)
	s.row.Run = &trigger.Run{Text: "usage limit", Deferral: &trigger.Deferral{Since: s.now, Until: s.row.NotBefore, Count: 1}}
}

func (s *waitScene) loseRunner() {
	s.row.Run = &trigger.Run{State: trigger.RunGoing, StartedAt: s.row.CreatedAt, RunnerAt: s.now.Add(-time.Hour)}
}

func (s *waitScene) rejectWrites() {
	s.row.Kind = trigger.KindAction
	s.row.BotID = ""
	s.row.Bulk = true
	s.row.Lane = bulkwork.Lane{Kind: bulkwork.Actions, HookID: servertest.HookID, SubscriptionID: "ship"}.Name()
	for i := range writestate.RefusalsMax {
		write := s.other(trigger.StateFailed)
		write.Kind = trigger.KindProjection
		write.HookID = servertest.HookID
		write.CardID = strconv.Itoa(i)
		write.Reason = trigger.ReasonPermanent
		write.Errors = []trigger.AttemptError{{At: s.now, Status: http.StatusForbidden}}
	}
}

func (s *waitScene) blockInCycle() {
	s.sub.WaitForBlockers = true
	s.row.Reason = trigger.ReasonBlocked
	cards := board.New(s.Mem, zerolog.Nop())
	_, err := cards.Change(s.t.Context(), "acme", s.row.CardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.BlockedBy = []tracker.Blocker{{CardID: card.ID}} // the API rejects a cycle, but a tracker can report one
		return card, nil, nil
	})
	require.NoError(s.t, err)
}

// waitCase has the words for a cause, as patterns.
type waitCase struct {
	// arrange may be nil if the launch's state and reason suffice.
	arrange func(*waitScene)
	says    string
	// These are set where a view has shorter words, or doesn't mention the launch.
	status, board, runs, comment string
}

func waitCases() map[waitcause.Code]waitCase {
	const noProblem = "No problems"
	const notShown = "^" // the board has no pending actions
	personal := trigger.Instance{For: []string{"lisa"}}
	inClones := []trigger.Instance{{Repositories: []string{"octo/a"}}, {Repositories: []string{"octo/b"}}}
	consumed := func(s *waitScene) { s.row.ConsumeMarked = true }
	acts := func(s *waitScene) { s.sub.Do = &trigger.CardAction{Move: "done"} }
	return map[waitcause.Code]waitCase{
		"turn":            {says: "waits for its turn", status: "1 launch of crm waiting", board: "Queued", comment: "^$"},
		"all_paused":      {arrange: pausedFor("", "", 0), says: "all launches are paused"},
		"tenant_paused":   {arrange: pausedFor("acme", "", 0), says: "tenant's launches are paused", status: "launches.* paused"},
		"bot_paused":      {arrange: pausedFor("acme", "crm", 0), says: "the bot is paused", status: "crm.* paused"},
		"circuit_open":    {arrange: pausedFor("acme", "crm", time.Hour), says: "circuit breaker"},
		"daily_budget":    {arrange: (*waitScene).useBudget, says: "reached its (daily )?budget"},
		"daily_limit":     {arrange: func(s *waitScene) { s.useDailyLimit(1, 1) }, says: "daily launch limit"},
		"bot_full":        {arrange: (*waitScene).useSlots, says: "has no free slot"},
		"slots_in_doubt":  {arrange: (*waitScene).keepSlotInDoubt, says: `may have started \d+/`, board: "has no free slot", comment: "has no free slot"},
		"rate":            {arrange: (*waitScene).useRate, says: "rate allows no request", board: "for the rate of crm"},
		"bot_busy":        {arrange: (*waitScene).slowDown, says: "the bot is busy", board: "crm is busy"},
		"worker_busy":     {arrange: fetchedBy("", "", trigger.Instance{Busy: true}), says: "runner is busy"},
		"no_worker":       {arrange: fetchedBy("", ""), says: "no runner is running for the bot", board: "crm has no runner"},
		"person":          {arrange: fetchedBy("mona", "", personal), says: "no runner is running for mona"},
		"no_person":       {arrange: fetchedBy("", "", personal), says: "no person caused it"},
		"repository":      {arrange: fetchedBy("", "octo/c", inClones...), says: "no runner (for|is running for the repository) octo/c"},
		"no_repository":   {arrange: fetchedBy("", trigger.RepositoryNone, inClones...), says: "has no repository", board: "needs a repository"},
		"bad_repository":  {arrange: fetchedBy("", trigger.RepositoryInvalid, inClones...), says: "names no (valid )?repository", board: "needs a repository"},
		"deferred":        {arrange: (*waitScene).deferRun, says: "usage limit", board: "crm, until"},
		"same_card":       {arrange: postponedBy("same_card", `"launch":"7/ship"`), says: "still working on this card", status: noProblem},
		"label":           {arrange: postponedBy("label", `"rival":"first","label":"go"`), says: "first has priority for the label go", status: noProblem, comment: "another trigger has priority"},
		"earlier_work":    {arrange: postponedBy("earlier_work", ""), says: "earlier event or action", status: noProblem},
		"card_results":    {arrange: postponedBy("card_results", ""), says: "have yet to reach the application", status: noProblem, board: "for the card's other changes"},
		"member_pace":     {arrange: postponedBy("member_pace", ""), says: "many actions have fired at once", status: noProblem},
		"reactions":       {arrange: postponedBy("reactions", ""), says: "may still react", status: noProblem},
		"tracker_edit":    {arrange: postponedBy("tracker_edit", ""), says: "the rest of an edit", status: noProblem},
		"tracker_read":    {arrange: postponedBy("tracker_read", ""), says: "read from its tracker", status: noProblem},
		"bulk":            {arrange: func(s *waitScene) { s.row.Bulk = true }, says: "one of many cards", status: noProblem},
		"writes_rejected": {arrange: (*waitScene).rejectWrites, says: "the tracker reject(s|ed) the writes", board: notShown},
		"runner_absent":   {arrange: (*waitScene).loseRunner, says: "has stopped reporting", board: "Runner absent"},

		"not_due":        {says: "is due", status: noProblem, board: "ship: due", runs: "Due <time"},
		"card_changes":   {says: "changes that triggerd has yet to apply", status: noProblem, board: "for the card's changes"},
		"restore_paused": {says: "timers are paused after a restore", status: noProblem, board: "for the end of a restore"},
		"order":          {arrange: func(s *waitScene) { s.sub.Order = trigger.OrderTrigger }, says: "earlier launch"},
		"blocked":        {says: "the card is blocked", status: noProblem, board: "for its blockers"},
		"blocker_cycle":  {arrange: (*waitScene).blockInCycle, says: "blockers form a", board: "in a cycle"},
		"unconnected":    {arrange: func(s *waitScene) { s.sub.For = "1h" }, says: "no connection", board: "for a connection"},
		"unwarned":       {arrange: acts, says: "lacks its warning", status: "warning never reached", board: "for its warning"},
		"answered":       {arrange: acts, says: "answered the warning", board: "warning was answered"},
		"issue_open":     {says: "issue is still open", status: noProblem, board: "for the issue to close"},

		"paused":        {arrange: triggerPausedBy("mona"), says: "trigger (ship )?is paused"},
		"storm":         {arrange: triggerPausedBy(trigger.StormGuard), says: "fired too often", status: "storm guard.* set a higher max_per_minute"},
		"disabled":      {arrange: consumed, says: "trigger was disabled"},
		"deleted":       {arrange: consumed, says: "trigger was deleted"},
		"changed":       {arrange: consumed, says: "no longer matches"},
		"bot_deleted":   {says: "bot was deleted"},
		"no_body":       {says: "request is not stored"},
		"approval":      {says: "requires approval", board: "Needs approval"},
		"outsider":      {says: "an outsider fired"},
		"outsider_edit": {says: "an outsider edited"},
		"not_planned":   {says: "closed as not planned"},
		"rounds":        {says: "used up its rounds"},
		"card_limit":    {says: "daily limit for this card"},
	}
}

func withoutWraps(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestEachCauseInEachView(t *testing.T) {
	t.Parallel()
	cases := waitCases()
	require.Len(t, cases, len(waitcause.All()), "each cause needs a case")
	for _, cause := range waitcause.All() {
		t.Run(string(cause.Code), func(t *testing.T) {
			t.Parallel()
			c := cases[cause.Code]
			require.NotEmpty(t, c.says)
			s := newWaitScene(t)
			s.row.State = trigger.State(cause.State)
			if cause.State == waitcause.Held || cause.State == waitcause.Waiting {
				s.row.Reason = trigger.Reason(cause.Code)
			}
			if c.arrange != nil {
				c.arrange(s)
			}
			s.start()
			check := func(view, own, text string) { assert.Regexp(t, "(?i)"+cmp.Or(own, c.says), withoutWraps(text), view) }
			check("list", "", s.cli.ok(t, "launches", "ls", "--state", string(cause.State)))
			check("show", "", s.cli.ok(t, "launches", "show", "1000/ship"))
			check("explain", "", s.cli.run(t, "triggers", "explain", "--card", "issues-1", "--trigger", "ship").out)
			check("log", "", s.Get(t, s.token, "/v1/tenants/acme/subscriptions/ship/log").Body)
			check("status", c.status, s.cli.run(t, "status").out)
			check("board", c.board, s.page("boards/issues"))
			runs := "runs"
			if cause.State == waitcause.Waiting { // timers are listed only on request
				runs += "?state=waiting"
			}
			check("runs", c.runs, s.page(runs))
			check("comment", c.comment, s.comment())
		})
	}
}

func TestAStoredCauseEndsWithItsClaim(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*trigger.Effect){
		"an older replica has claimed it since": func(row *trigger.Effect) { row.ClaimID = "later" },
		"no worker has checked it when due":     func(row *trigger.Effect) { row.NotBefore = row.CreatedAt },
	} {
		s := newWaitScene(t)
		postponedBy("tracker_read", "")(s)
		change(&s.row)
		s.start()
		require.Contains(t, s.cli.ok(t, "launches", "ls"), "waits for its turn", name)
	}
}

func TestAPauseDoesNotHideTheBudget(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	waitCases()[waitcause.Budget].arrange(s)
	waitCases()[waitcause.OfPause("acme", "crm", time.Time{})].arrange(s)
	s.start()
	require.Contains(t, s.Get(t, s.token, "/v1/tenants/acme/effects?state=pending").Body, `"over_budget":true`)
}
