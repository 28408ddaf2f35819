package ops

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Limits of the reads for causes.
const (
	// causeRows is how many effects of each state are looked at, the newest.
	causeRows = 1000
	// countRows is the same for a number that each page shows.
	countRows = 100
	// causesMax is how many causes a list has at most.
	causesMax = 100
	// answerRows is how many effects of a subscription are searched for a launch that its bot
	// has accepted, and answerSubscriptions for how many subscriptions.
	answerRows          = 100
	answerSubscriptions = 10
)

// EffectCause is why effects wait for a person. Those with the same cause can be put right
// together.
type EffectCause struct {
	Action bool          `json:"action,omitempty" doc:"the effects are actions of the subscription"`
	ID     string        `json:"id" doc:"the cause, for filters. It is the same for later effects with this cause"`
	State  trigger.State `json:"state" enum:"running,failed,reconcile,held" doc:"the state of the effects. running: their bot asks a person"`
	// Reason is that of failed and held effects.
	Reason       trigger.Reason `json:"reason,omitempty"`
	Bot          string         `json:"bot,omitempty"`
	Subscription string         `json:"subscription,omitempty" doc:"what holds the effects, or has a condition that can't be evaluated"`
	Projection   string         `json:"projection,omitempty"`
	Hook         string         `json:"hook,omitempty" doc:"the hook that can't write to GitHub"`
	Webhooks     bool           `json:"webhooks,omitempty" doc:"the effects apply webhooks of the hook after a look-up"`
	Triggers     string         `json:"triggers,omitempty" doc:"with hook: the triggers whose changes are among the failed writes, separated by commas"`
	// byMember is set if each of the effects FailsForMembers.
	byMember bool
	// Error, Said and Status are those of the latest effect.
	Error  string `json:"error,omitempty" doc:"the latest error, or what the bot asks"`
	Said   string `json:"said,omitempty" doc:"the reason that the bot gave"`
	Status int    `json:"status,omitempty" doc:"the HTTP status of the bot's latest response"`

	Count   int       `json:"count" doc:"how many effects wait"`
	AtLeast bool      `json:"at_least,omitempty" doc:"there may be more than count"`
	Oldest  time.Time `json:"oldest"`
	Newest  time.Time `json:"newest"`

	PausedBy  string `json:"paused_by,omitempty" doc:"who paused the trigger"`
	PausedWhy string `json:"paused_why,omitempty"`
	// AnswersSince and NextTry are for failed launches.
	AnswersSince *time.Time `json:"answers_since,omitempty" doc:"when the bot accepted a launch again, after the latest of these had failed"`
	NextTry      *time.Time `json:"next_try,omitempty" doc:"the bot gets no launches until then, because it keeps failing or is busy"`

	Effects []WaitingEffect `json:"effects,omitempty" doc:"the latest effects"`

	SharedID string `json:"shared_id,omitempty" doc:"of failed effects: the id of their cause in get-failures, which is the same in every tenant"`
	Texts    int    `json:"texts,omitempty" doc:"with shared: how many different errors the failed effects have"`
}

// WaitingEffect is one effect of an EffectCause.
type WaitingEffect struct {
	ID          string    `json:"id"`
	CardID      string    `json:"card_id,omitempty"`
	Card        string    `json:"card,omitempty" doc:"the name that the card had at the event"`
	Title       string    `json:"title,omitempty" doc:"the title that the card had at the event"`
	Attempts    int       `json:"attempts"`
	At          time.Time `json:"at" doc:"since when it waits"`
	URL         string    `json:"url,omitempty" doc:"a page about the run"`
	AnswerAtURL bool      `json:"answer_at_url,omitempty" doc:"the run gets no replies, so its question is answered on that page"`
	Question    string    `json:"question,omitempty" doc:"the run's open question, whole, as Markdown"`
	// StartedAt is needed to send a launch with an unknown result again.
	StartedAt *time.Time `json:"delivery_started_at,omitempty"`
	Runs      int        `json:"runs,omitempty" doc:"after a failed run: how often it has run"`
	Error     string     `json:"error,omitempty" doc:"with shared: the latest error of a failed effect"`
}

// CauseList has the causes for which effects wait, the most urgent first.
type CauseList struct {
	Causes   []EffectCause `json:"causes"`
	More     bool          `json:"more,omitempty" doc:"there are more than 100 causes"`
	Hooks    []Trouble     `json:"hooks,omitempty" doc:"hooks that can't sync with GitHub, or rejected their latest webhook; none if a filter is set"`
	Late     []Trouble     `json:"late,omitempty" doc:"what should have been launched by now, and is waiting or being retried; none if a filter is set"`
	Stranded []Trouble     `json:"stranded,omitempty" doc:"worktrees of finished cards with work that exists nowhere else; none if a filter is set"`
	Outbox   []Trouble     `json:"outbox,omitempty" doc:"rejected documents of the event outbox, for an admin also those of no tenant; none if a filter is set"`
	Other    []Trouble     `json:"other,omitempty" doc:"all other problems of get-status, such as a pause; none if a filter is set"`
	Failures *Failures     `json:"failures,omitempty" doc:"with shared: more about the causes of the failed effects"`
}

// CausesParams selects effects that wait. An empty field accepts all.
type CausesParams struct {
	TenantID string
	BotID    string
	// From is the time since when they wait.
	From time.Time
	trigger.Selection
	// Effects is how many effects of each cause are listed.
	Effects int
	// Shared groups failed effects as Failures does. Such a cause has its SharedID as its ID, and may name several bots.
	Shared bool

	evidence *evidence
	// tally, if set, gets the failed effects.
	tally *failureTally
}

// waitingStates lists the states in which effects can wait for a person, the most urgent first.
var waitingStates = []trigger.State{trigger.StateRunning, trigger.StateFailed, trigger.StateReconcile, trigger.StateHeld}

// Causes groups the effects that wait for a person by why they wait. It looks at the latest 1000
// of each state.
func Causes(ctx context.Context, store trigger.Store, p CausesParams) (*CauseList, error) {
	if p.Shared {
		p.tally = newFailureTally(store)
	}
	list, err := causes(ctx, store, &p, causeRows)
	if err != nil {
		return nil, fmt.Errorf("list causes of %s: %w", p.TenantID, err)
	}
	out := &CauseList{Causes: list, More: len(list) > causesMax}
	out.Causes = append([]EffectCause{}, list[:min(len(list), causesMax)]...)
	if p.Shared {
		out.Failures = p.tally.result()
	}
	if err := explainHeld(ctx, store, p.TenantID, out.Causes); err != nil {
		return nil, fmt.Errorf("list causes of %s: %w", p.TenantID, err)
	}
	if err := findAnswers(ctx, store, p.TenantID, out.Causes); err != nil {
		return nil, fmt.Errorf("list causes of %s: %w", p.TenantID, err)
	}
	return out, nil
}

// CauseCount is how many causes there are for which effects wait.
type CauseCount struct {
	Causes  int  `json:"causes"`
	AtLeast bool `json:"at_least,omitempty" doc:"there may be more"`
}

// CountCauses counts the causes. It is cheaper than Causes: it looks at the latest 100 effects of
// each state.
func CountCauses(ctx context.Context, store trigger.Store, tenantID string) (out CauseCount, err error) {
	list, err := causes(ctx, store, &CausesParams{TenantID: tenantID}, countRows)
	if err != nil {
		return out, fmt.Errorf("count causes of %s: %w", tenantID, err)
	}
	stranded, err := strandedWork(ctx, store, tenantID)
	if err != nil {
		return out, fmt.Errorf("count causes of %s: %w", tenantID, err)
	}
	out.Causes = len(list) + len(stranded)
	out.AtLeast = slices.ContainsFunc(list, func(c EffectCause) bool { return c.AtLeast })
	return out, nil
}

// causes reads up to limit effects of each state, and groups them.
func causes(ctx context.Context, store trigger.Store, p *CausesParams, limit int) (list []EffectCause, err error) {
	for _, state := range waitingStates {
		view := trigger.ViewSummary
		if state == trigger.StateRunning && p.Effects > 0 {
			view = trigger.ViewWhole // for the questions
		}
		rows, err := newestIn(ctx, store, p.TenantID, state, limit, view)
		if err != nil {
			return nil, err
		}
		at := make(map[string]int)
		texts := make(map[[2]string]bool)
		for i := range rows {
			row := &rows[i]
			if p.BotID != "" && row.BotID != p.BotID || waitsSince(row).Before(p.From) || !selects(&p.Selection, row) {
				continue
			}
			c, ok := causeOf(row)
			if !ok {
				continue
			}
			shared := p.Shared && state == trigger.StateFailed
			if shared {
				c.ID = c.SharedID
			}
			n, seen := at[c.ID]
			if !seen {
				n, at[c.ID] = len(list), len(list)
				c.AtLeast = len(rows) == limit
				list = append(list, c)
			}
			list[n].add(row, p.Effects)
			p.evidence.addFailure(&c, row)
			if shared {
				list[n].addShared(row, texts)
			}
			if p.tally != nil && state == trigger.StateFailed {
				p.tally.cut = len(rows) == limit
				if err := p.tally.add(ctx, new(failures.Of(row))); err != nil {
					return nil, err
				}
			}
		}
	}
	slices.SortStableFunc(list, func(a, b EffectCause) int {
		return cmp.Or(cmp.Compare(slices.Index(waitingStates, a.State), slices.Index(waitingStates, b.State)), cmp.Compare(b.Count, a.Count), b.Newest.Compare(a.Newest))
	})
	return list, nil
}

// add counts an effect, and lists it if there is room.
func (c *EffectCause) add(row *trigger.Effect, most int) {
	c.byMember = row.FailsForMembers() && (c.byMember || c.Count == 0)
	c.Count++
	c.Triggers = mergeNames(c.Triggers, tracker.NameOf(writestate.TriggerOf(row)))
	at := waitsSince(row)
	if c.Oldest.IsZero() || at.Before(c.Oldest) {
		c.Oldest = at
	}
	if at.After(c.Newest) {
		c.Newest = at
	}
	if len(c.Effects) == most {
		return
	}
	e := WaitingEffect{ID: row.ID, CardID: row.CardID, Card: row.Event.Card, Title: row.Title(), Attempts: row.Attempts, At: at, URL: row.LatestRun().URL, AnswerAtURL: row.LatestRun().AnswerAtURL}
	e.Question = row.Question()
	if row.RunFailed() {
		e.Runs = row.Generation + 1
	}
	if !row.DeliveryStartedAt.IsZero() {
		e.StartedAt = &row.DeliveryStartedAt
	}
	c.Effects = append(c.Effects, e)
}

// addShared follows add for a shared cause, whose effects may differ in their bots and errors. texts has the errors
// that were seen, with their causes.
func (c *EffectCause) addShared(row *trigger.Effect, texts map[[2]string]bool) {
	c.Bot = mergeNames(c.Bot, tracker.NameOf(row.BotID))
	text := failureText(row)
	if key := [2]string{c.ID, alike(text)}; !texts[key] {
		texts[key] = true
		c.Texts++
	}
	if c.Count == len(c.Effects) {
		c.Effects[c.Count-1].Error = text
	}
}

// waitsSince returns since when an effect waits for a person. A run that asks one is written whenever
// its bot reports.
func waitsSince(row *trigger.Effect) time.Time {
	if steps := row.LatestRun().Steps; row.State == trigger.StateRunning && len(steps) > 0 {
		return steps[len(steps)-1].At
	}
	return row.UpdatedAt
}

// causeOf returns the cause for which an effect waits; ok is false if it waits for no person.
func causeOf(row *trigger.Effect) (c EffectCause, ok bool) {
	c = EffectCause{State: row.State, Bot: tracker.NameOf(row.BotID), Projection: tracker.NameOf(row.ProjectionID)}
	failed := wording.LastError(row.Errors)
	of, what := row.BotID+row.ProjectionID, ""
	if row.Job().ForHook() || row.Job() == trigger.JobUnknown && row.HookID != "" {
		c.Hook, of = tracker.NameOf(row.HookID), row.HookID
		if c.Webhooks = row.Job() == trigger.JobLookUp; c.Webhooks {
			of += " webhooks"
		}
	}
	blamed := row.Members == trigger.MemberBlamed && row.State == trigger.StateFailed
	if blamed { // the trigger needs the repair, and not the bot
		c.Bot = ""
	}
	if c.Action = row.Job().IsAction() || blamed; c.Action {
		c.Subscription = tracker.NameOf(row.SubscriptionID)
		of = row.SubscriptionID
	}
	switch row.State {
	case trigger.StateRunning:
		run := row.LatestRun()
		if row.Question() == "" {
			return c, false
		}
		c.Error, what = run.Text, run.Text
	case trigger.StateFailed:
		c.SharedID = sharedCauseOf(row).id()
		c.Reason, c.Error, c.Said, c.Status = row.Reason, failed.Message, failed.Said, failed.Status
		if blamed {
			c.Error = failed.MemberMessage
			c.Said = ""
		}
		if row.RunFailed() {
			c.Error, c.Said, c.Status = row.LatestRun().Text, "", 0
		}
		if id, why, is := engine.FailedEvaluation(row); is {
			c.Subscription, of, c.Error = tracker.NameOf(id), id, why
		}
		what = c.Error + " " + c.Said
		if c.Hook != "" && strings.HasPrefix(c.Said, githubDenied) {
			what = githubDenied
		}
	case trigger.StateReconcile:
		c.Error = failed.Message
	case trigger.StateHeld:
		c.Reason, c.Subscription, of = row.Reason, tracker.NameOf(row.SubscriptionID), row.SubscriptionID
	default:
		return c, false
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d %q", row.State, c.Reason, of, c.Status, alike(what)))
	c.ID = hex.EncodeToString(sum[:8])
	return c, true
}

// githubDenied begins GitHub's own response if a permission is missing. The rest differs by the kind of change.
const githubDenied = "Resource not accessible"

// withDigits matches what tells two errors of the same cause apart: numbers, ids and times.
var withDigits = lazyregexp.MustCompile(`[\pL\pN_.:+-]*\pN[\pL\pN_.:+-]*`)

// alike returns a text that is the same for errors that differ only in numbers, ids or times.
func alike(text string) string { return withDigits.ReplaceAllString(text, "#") }

// selects reports whether the selection has the effect.
func selects(s *trigger.Selection, row *trigger.Effect) bool {
	if len(s.IDs)+len(s.Causes) > 0 && !slices.Contains(s.IDs, row.ID) {
		c, ok := causeOf(row)
		shared := c.SharedID != "" && slices.Contains(s.Causes, c.SharedID)
		if named := shared || slices.Contains(s.Causes, c.ID); !ok || !named {
			return false
		}
	}
	if s.Text == "" {
		return true
	}
	c, _ := causeOf(row)
	return strings.Contains(tracker.Fold(strings.Join([]string{row.Event.Card, row.Title(), c.Error, c.Said}, "\n")), tracker.Fold(s.Text))
}

// explainHeld adds who paused the subscriptions that hold effects.
func explainHeld(ctx context.Context, store trigger.Store, tenantID string, list []EffectCause) error {
	for i := range list {
		c := &list[i]
		if c.State != trigger.StateHeld || !slices.Contains(trigger.PauseReasons(), c.Reason) {
			continue
		}
		sub, err := store.Subscriptions().Get(ctx, tenantID, c.Subscription)
		switch {
		case errors.Is(err, tracker.ErrNotFound):
		case err != nil:
			return err
		case sub.Paused:
			c.PausedBy, c.PausedWhy = sub.PausedBy, sub.PausedWhy
		}
	}
	return nil
}

// findAnswers says of bots that failed whether they accept launches again. The pauses tell of those
// that are put off. A launch that was accepted is looked for among the latest of the bot's
// subscriptions.
func findAnswers(ctx context.Context, store trigger.Store, tenantID string, list []EffectCause) error {
	failed := func(c *EffectCause) bool {
		return c.State == trigger.StateFailed && c.Bot != "" && !slices.Contains([]trigger.Reason{trigger.ReasonRunFailed, trigger.ReasonRunLost}, c.Reason)
	}
	if !slices.ContainsFunc(list, func(c EffectCause) bool { return failed(&c) }) {
		return nil
	}
	pauses, err := readShownPauses(ctx, store.Pauses(), store.Now())
	if err != nil {
		return err
	}
	subs, err := store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return err
	}
	accepted, read := make(map[string][]time.Time), 0
	for i := range subs {
		bot := tracker.NameOf(subs[i].BotID)
		if read == answerSubscriptions || !slices.ContainsFunc(list, func(c EffectCause) bool { return failed(&c) && c.Bot == bot }) {
			continue
		}
		read++
		rows, err := store.EffectList(ctx, trigger.EffectQuery{
			TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: subs[i].ID}, Newest: true, Limit: answerRows,
		}.Select(trigger.ViewStatus))
		if err != nil {
			return err
		}
		for j := range rows {
			if at := rows[j].AcceptedAt(); !at.IsZero() {
				accepted[bot] = append(accepted[bot], at)
			}
		}
	}
	for i := range list {
		c := &list[i]
		if !failed(c) {
			continue
		}
		for _, at := range accepted[c.Bot] {
			if at.After(c.Newest) && (c.AnswersSince == nil || at.Before(*c.AnswersSince)) {
				c.AnswersSince = &at
			}
		}
		for _, p := range pauses {
			if p.TenantID == tenantID && tracker.NameOf(p.BotID) == c.Bot && !p.Until.IsZero() {
				c.NextTry = &p.Until
			}
		}
	}
	return nil
}
