package web

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// would says for which cards a trigger would have fired, or when its schedule is due.
type would struct {
	// Hint is set if there is no answer yet.
	Hint string
	// Pending is set if the page has no forecast yet. The script then asks for it, so that the form doesn't wait.
	Pending bool
	Fired   int
	// Timed is set if the cards would only have started the time of `for`.
	Timed bool
	// RunLimit warns that the trigger needs more runs than the month allows.
	RunLimit string
	// Warnings has the conditions that can't hold.
	Warnings []editor.Advice
	// StartedBy names the other triggers that can fire it.
	StartedBy string
	Forecast  []string
	// IfSaved and IfDeleted say what becomes of the unfinished launches.
	IfSaved, IfDeleted string
	// CanFire is set if the heading says most of the forecast. Forecast then has only what is missing.
	CanFire []string
	// Since is set if the answer is not about the whole seven days.
	Since time.Time
	// Cut is set if the log has older events of those days.
	Cut         bool
	Fires, Near []wouldCard
	// MoreFires and MoreNear are the numbers of cards that are not listed, and Far that of
	// other cards that changed.
	MoreFires, MoreNear, Far int
	// All is set if the visitor has asked for the full lists. Preview is where a draft's form asks for them.
	All     bool
	Preview string
	// Matching is set if the trigger goes by the cards as they are now. Fires then lists those.
	Matching *ops.Matching
	// Sample has the results of the trigger's expressions.
	Sample *ops.Sample
	// Next is when the schedule is due, in its zone, and Last what it did.
	Next []time.Time
	Last []lastTime
}

// lastTime is a time at which a schedule was due.
type lastTime struct {
	state
	At        time.Time
	Link, Why string
}

// wouldCard is a card that fires the trigger, or why it does not.
type wouldCard struct {
	Title, Link string
	At          time.Time
	Why         string
}

// wouldList is how many cards of each kind are listed.
const wouldList = 8

// wantsAll reports whether the visitor has followed "And 27 more cards".
func (c *call) wantsAll() bool { return c.URL.Query().Has("all") || c.PostForm.Has("all") }

// wantsForecast reports whether the visitor or the script has asked for the forecast.
func (c *call) wantsForecast() bool { return c.wantsAll() || c.FormValue("forecast") != "" }

// checkOnly is the query of a dry run that reports only errors and warnings.
func checkOnly() url.Values { return url.Values{"check_only": {"true"}} }

// forecastQuery returns the query of the dry run for the editor's forecast.
func (c *call) forecastQuery(d *triggerPage) url.Values {
	query := url.Values{"since": {"7d"}, "last": {"100"}, "sample": {"true"}}
	query.Set("all", strconv.FormatBool(c.wantsAll()))
	query.Set("quick", strconv.FormatBool(!c.wantsAll()))
	query.Set("if_deleted", strconv.FormatBool(d.Stored != nil && !c.isMember()))
	if zone, err := cron.Zone(c.FormValue("here")); err == nil { // the script shows all other times in that zone
		query.Set("zone", zone.String())
	}
	if d.ByClock() {
		query.Set("since", "1m") // past events don't matter
	}
	return query
}

// listed returns how many of some cards are listed.
func (w *would) listed(cards int) int {
	if w.All {
		return cards
	}
	return min(cards, wouldList)
}

// would adds what is wrong with the trigger to the form. On request, it also tries the trigger on the last seven days.
func (c *call) would(d *triggerPage) (w would, err error) {
	s := d.Spec
	w.Timed = s.Type() == ruletype.Timer
	if s.Do == nil && s.BotID == "" {
		needsCertainKind := d.Type() == ruletype.Digest || s.Feed
		switch s.BotID = d.StandIn(); {
		case d.NewBot() != nil && s.BotID == "":
			w.Hint = "Paste the address and save. This panel then shows what the trigger would do."
			return w, nil
		case d.NewBot() != nil:
		case s.BotID == "" || d.Lacking() != nil || needsCertainKind:
			w.Hint = d.Note([]client.Field{{Field: "bot"}}, false)
			return w, nil
		}
	}
	w.All = c.wantsAll()
	if c.canEdit() {
		w.Preview = d.At + "/preview"
	}
	query := checkOnly()
	if c.wantsForecast() {
		query = c.forecastQuery(d)
	}
	dry, err := c.dryRun(cmp.Or(d.Name, "draft"), &s, query)
	if isStatus(err, http.StatusUnprocessableEntity) {
		refused, _ := errors.AsType[*client.Error](err)
		w.Hint = cmp.Or(d.Note(refused.Fields, false), refusal(refused))
		return w, nil
	}
	if err != nil {
		return w, err
	}
	w.Warnings = d.Advise(dry.Warnings)
	if w.Pending = !c.wantsForecast(); w.Pending {
		return w, nil
	}
	w.StartedBy = startedByWords(d.Mentions(d.StartedBy(d.Name, &s)))
	w.Sample = dry.Sample
	if w.Sample != nil {
		w.Sample.Card = c.cardName(w.Sample.Card)
	}
	if d.Stored != nil && s.BotID == d.Spec.BotID {
		w.IfSaved = asSentences(dry.IfSaved)
		w.IfDeleted = asSentences(dry.IfDeleted)
	}
	onPushes := slices.Contains(s.On.Kinds, tracker.KindPushed) // the log may lack those, and the forecast says so
	switch {
	case !s.Sweeps() && !s.Timed() && !onPushes:
		w.CanFire = d.Mentions(dry.CanFire)
		w.Forecast = dry.Incomplete
	case s.BotID == d.Spec.BotID: // otherwise it would name a bot that nobody has chosen
		w.Forecast = dry.Forecast
	}
	w.addMonth(dry.Month)
	if s.Alerts() {
		w.Hint = "It fires once for each problem, such as a failing webhook. Your first such trigger also announces the problems that are open now."
		return w, nil
	}
	if dry.Matching != nil {
		w.listMatching(c, dry.Matching)
	}
	if d.Scheduled() {
		return w, c.times(d, &w)
	}
	if w.Matching != nil {
		return w, nil
	}
	w.Fired, w.Far = dry.Fired, dry.Cards-dry.Fired-dry.Near
	if from := duration.Later(dry.From, dry.LogFrom); from.After(time.Now().Add(-7*24*time.Hour + time.Hour)) {
		w.Since = from
		w.Cut = dry.From.After(dry.LogFrom)
	}
	expectCards(c, dry.Verdicts, func(v *ops.DryRunVerdict) string { return v.Card })
	for i := range dry.Verdicts {
		v := &dry.Verdicts[i]
		card := wouldCard{Title: cmp.Or(v.Title, v.Card, string(v.EventKind)), At: v.At}
		if name := cmp.Or(v.Card, v.CardID); name != "" {
			card.Link = c.cardLink(name)
		}
		switch missing := v.Unmet(); {
		case v.Outsider != "" && !v.LoopCut:
			card.Why = c.outsiderWhy(v.Outsider)
			w.Fires = append(w.Fires, card)
		case v.Failure != "":
			card.Why = wouldFail + v.Failure
			w.Fires = append(w.Fires, card)
		case v.Fires && v.LoopCut:
			card.Why = wording.Outcome(trigger.OutcomeLoopCut).Sentences()
			fallthrough
		case v.Fires:
			w.Fires = append(w.Fires, card)
		case len(missing) == 1 && len(w.Near) < dry.Near:
			card.Why = d.missedBy(&missing[0])
			w.Near = append(w.Near, card)
		}
	}
	w.Fires, w.Near = w.Fires[:w.listed(len(w.Fires))], w.Near[:w.listed(len(w.Near))]
	w.MoreFires, w.MoreNear = dry.Fired-len(w.Fires), dry.Near-len(w.Near)
	return w, nil
}

// missedBy says why a card did not meet a condition.
func (d *triggerPage) missedBy(unmet *match.Condition) string {
	switch {
	case unmet.Name == "on.kinds":
		return "Something else happened to it"
	case unmet.Name == "actor" && d.ByMember:
		return "No person did this"
	case unmet.Name == "when" && words.Expression(d.Spec.When) != "":
		return "The trigger fires only if " + d.Rule(&d.Spec).Needed(unmet)
	}
	return wording.Capital(unmet.Short)
}

// dryRun tries a trigger that is not saved. It waits a moment if the API is busy with other dry runs.
func (c *call) dryRun(name string, s *trigger.SubscriptionSpec, query url.Values) (dry ops.DryRun, err error) {
	body := api.Subscription{Named: config.Named{Name: name}, SubscriptionSpec: *s}
	call := client.Request{Method: http.MethodPost, Path: c.path("subscriptions", "dry-run"), Query: query, Body: body, Reads: true}
	for range 10 {
		if _, err = c.api.Do(c.Context(), call, &dry); !isStatus(err, http.StatusTooManyRequests) {
			break
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-c.Context().Done():
			return dry, c.Context().Err()
		}
	}
	return dry, err
}

func (w *would) listMatching(c *call, matching *ops.Matching) {
	w.Matching = matching
	expectCards(c, matching.Cards[:w.listed(len(matching.Cards))], func(m *ops.MatchingCard) string { return m.Name })
	for _, m := range matching.Cards[:w.listed(len(matching.Cards))] {
		card := wouldCard{Title: m.Title, Link: c.cardLink(cmp.Or(m.Name, m.ID)), Why: m.Error}
		if m.DueAt.After(matching.At) {
			card.At = m.DueAt
		}
		if m.Unchanged {
			card.Why = "It would stay as it is"
		}
		if m.Failure != "" {
			card.Why = wouldFail + m.Failure
		}
		if m.Outsider != "" {
			card.Why = c.outsiderWhy(m.Outsider)
		}
		w.Fires = append(w.Fires, card)
	}
	w.MoreFires = matching.Total + matching.Errors - len(w.Fires)
}

const wouldFail = "It would fail: "

func (c *call) outsiderWhy(o trigger.Outsiders) string {
	if c.isMember() && o == trigger.OutsidersHold {
		return "An outsider did this or wrote the card: it would wait for approval"
	}
	return "An outsider did this or wrote the card: " + strings.ToLower(editor.OutsidersWords[o])
}

// times adds when a schedule is due, and what it did last.
func (c *call) times(d *triggerPage, w *would) error {
	w.Next = d.Spec.On.Next(time.Now(), config.NextTimes)
	if d.Name == "" {
		return nil
	}
	if skipped := d.Stored.Skipped; skipped.Why != "" {
		w.Last = append(w.Last, lastTime{state: state(wording.Skipped), At: skipped.To, Why: whySkipped(skipped)})
	}
	if d.Stored.Type() == ruletype.Sweep { // it has a row for each card, and not for each time
		return nil
	}
	var log api.Page[ops.LogEntry]
	_, err := c.api.Get(c.Context(), c.path("subscriptions", d.Name, "log"), url.Values{"limit": {"5"}}, &log)
	for _, e := range log.Items {
		is := stateOf(&api.Effect{Kind: trigger.KindLaunch, State: e.State, Outcome: e.Outcome, Reason: e.Reason})
		w.Last = append(w.Last, lastTime{state: is, At: e.CreatedAt, Link: c.to("runs", e.ID)})
	}
	slices.SortStableFunc(w.Last, func(a, b lastTime) int { return b.At.Compare(a.At) })
	return err
}

// fieldResult is what a field's expressions yield for a card.
type fieldResult struct{ For, Text, Error string }

// Result returns nil if the field has no expression, or there is no card to try it on.
func (d *triggerPage) Result(path string) *fieldResult {
	sample := d.Would.Sample
	if sample == nil {
		return nil
	}
	for _, r := range sample.Results {
		if r.Field == path {
			return &fieldResult{For: cmp.Or(sample.Card, "example"), Text: r.Text, Error: r.Error}
		}
	}
	return nil
}
