package web

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// triggerDeed is a line of a trigger's log.
type triggerDeed struct {
	state
	Title, Card, What string
	// Link leads to the card, or else to the launch.
	Link string
	At   time.Time
}

// triggerLog returns what a trigger did last.
func (c *call) triggerLog(s *api.Subscription) (deeds []triggerDeed, _ error) {
	var log api.Page[ops.LogEntry]
	_, err := c.api.Get(c.Context(), c.path("subscriptions", s.Name, "log"), url.Values{"recent": {"true"}, "limit": {"20"}}, &log)
	expectCards(c, log.Items, func(e *ops.LogEntry) string { return e.Card })
	for i := range log.Items {
		e := &log.Items[i]
		if e.Created != nil {
			e.CardID = e.Created.CardID
			e.Card = e.Created.Card
		}
		deed := triggerDeed{
			state: stateOf(&api.Effect{Kind: trigger.KindLaunch, State: e.State, Outcome: e.Outcome, Reason: e.Reason, Undelivered: e.Undelivered, ForMember: c.isMember()}),
			Title: cmp.Or(rowTitle(e.Title, e.Created, e.Kind), e.Card, "No card"), Card: e.Card,
			What: deedText(cmp.Or(e.Changed, c.performed(s.BotID, e.Outcome), e.Short), e.Write),
			Link: c.to("runs", trigger.ShortID(e.ID)), At: e.UpdatedAt,
		}
		if e.Changed != "" {
			deed.Link = cmp.Or(c.cardLink(e.CardID), deed.Link)
		}
		if e.Refused {
			deed.state = state{wording.Skipped.Class, "Refused"}
		}
		if e.Undone != "" {
			deed.state = state{wording.Skipped.Class, wording.Capital(e.Undone)}
			deed.What = deedText(strings.TrimPrefix(e.Changed, e.Undone+": "), e.Write)
		}
		if e.Write != nil && e.Write.State == ops.WriteFailed {
			deed.state = state{wording.Failed.Class, wording.Failed.Word}
		}
		deeds = append(deeds, deed)
	}
	if skipped := s.Skipped; skipped.Why != "" {
		deeds = append(deeds, triggerDeed{state: state(wording.Skipped), Title: theSchedule, What: whySkipped(skipped), At: skipped.To})
		slices.SortStableFunc(deeds, func(a, b triggerDeed) int { return b.At.Compare(a.At) })
	}
	return deeds, err
}

// theSchedule stands for the card of a schedule's row.
const theSchedule = "The schedule"

// rowTitle returns the title of a row's card, or of the card that the row has created; "" if it has nothing to name.
func rowTitle(title string, created *ops.CreatedCard, kind tracker.Kind) string {
	switch {
	case created != nil:
		return created.Title
	case title == "" && (kind == trigger.KindScheduleDue || kind == trigger.KindSubscriptionRun):
		return theSchedule
	}
	return title
}

// performed says that the application has done an offered action; "" for any other launch.
func (c *call) performed(botName string, outcome trigger.Outcome) string {
	if outcome != trigger.OutcomeLaunched {
		return ""
	}
	bot := calledConfig{c}.Bot(botName)
	if bot == nil || bot.Title == "" || bot.OfMembers() || bot.KnowsRuns() {
		return ""
	}
	return "ran “" + bot.Title + "”"
}

// whySkipped says why a schedule has skipped times, and since when.
func whySkipped(skipped trigger.Skipped) string {
	why := "The server was down, or the trigger was paused"
	if skipped.Why == trigger.SkipOverlap {
		why = "The previous run was still in progress"
	}
	if skipped.Why == trigger.SkipRunLimit {
		why = "The month's runs were used up"
	}
	if skipped.From.Equal(skipped.To) {
		return why
	}
	return why + ", for each time since " + skipped.From.Format("Monday, 2 January, 15:04")
}
