package web

import (
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A member has two pages. This file adds to them what operators find under Needs attention, Bots and Upcoming.

// customerOverview is what a member's list of triggers has besides its rows.
type customerOverview struct {
	Problems []memberProblem
	// Unread is set if the problems could not be read. The page has the switches, so it opens without them.
	Unread bool
	// Unused are the members' bots that no trigger names.
	Unused []api.Bot
	Ask    *ask
	Tasks  *taskList
}

// ShowsRunLimit reports whether one of the problems is the monthly limit.
func (o *customerOverview) ShowsRunLimit() bool {
	return slices.ContainsFunc(o.Problems, memberProblem.IsRunLimit)
}

// IsRunLimit reports whether the problem is the monthly limit.
func (p memberProblem) IsRunLimit() bool { return p.kind == ops.TroubleRunLimit }

func (p *Pages) customerOverview(c *call, bots []api.Bot) (*customerOverview, error) {
	o := &customerOverview{}
	var err error
	if o.Problems, err = c.memberProblems(); err != nil {
		o.Unread = true
	}
	triggers, err := c.triggers()
	if err != nil {
		return nil, err
	}
	o.Unused = slices.DeleteFunc(slices.Clone(bots), func(b api.Bot) bool {
		return !b.ByMember || slices.ContainsFunc(triggers, func(s api.Subscription) bool { return s.BotID == b.Name })
	})
	if c.asksForDecision() {
		causes, err := c.decidableCauses()
		if err != nil {
			return nil, err
		}
		if body, _ := c.wanted(causes); body != nil {
			o.Ask = &ask{Action: trigger.Action(body.Action), Back: c.to("triggers")}
			if err := c.previewBulk(o.Ask, body); err != nil {
				return nil, err
			}
		}
	}
	o.Tasks, err = p.listTasks(c, c.to("attention"))
	return o, err
}

// markSkipping keeps a trigger whose runs skip a name from looking as if it worked.
func (l *triggerList) markSkipping() {
	for i := range l.Rows {
		row := &l.Rows[i]
		skips := slices.ContainsFunc(l.Customer.Problems, func(p memberProblem) bool { return p.skipping == row.Name })
		if skips && !row.Stored.Paused {
			row.Status = triggerStatus{state: state{"failed", "Skips a change"}}
		}
	}
}

// asksForDecision reports whether the address is that of a bulk decision's question, or of a task's progress.
func (c *call) asksForDecision() bool {
	isAttention := c.URL.EscapedPath() == c.to("attention")
	return isAttention && slices.ContainsFunc([]string{"replay", "rerun", "discard", "release", "task"}, c.URL.Query().Has)
}

// memberAttention serves the address of Needs attention, which alerts and the problems' buttons link to.
func (p *Pages) memberAttention(c *call) (*page, error) {
	if c.asksForDecision() {
		return p.triggers(c)
	}
	return redirect(c.to("triggers")), nil
}

// MemberTitle is Title in a member's words.
func (a *ask) MemberTitle() string {
	if a.Bulk.Count == 0 {
		return "Nothing to do"
	}
	return a.MemberLabel() + " " + wording.Plural(a.Bulk.Count, "run") + "?"
}

// MemberLabel is Label in a member's words.
func (a *ask) MemberLabel() string {
	switch a.Action {
	case trigger.ActionRelease:
		return "Approve"
	case trigger.ActionRerun:
		return "Repeat"
	}
	return a.Label()
}

// MemberStatus is Status in a member's words.
func (b *botRow) MemberStatus() state {
	status := b.Status()
	switch {
	case b.Health.State == ops.BotRefuses:
		status.Word = "Rejects requests"
	case b.Kind == trigger.BotPull && status.Class != "done" && b.Health.State != ops.BotPaused:
		status.Word = "Not available"
	case status.Class == "waits":
		status.Word = "No recent requests"
	case status.Class == "done":
		status.Word = "Responding"
	}
	return status
}

// Noun is what members call the bot.
func (b *botRow) Noun() string {
	switch {
	case !b.ByMember:
		return "action"
	case b.Kind == trigger.BotSlack:
		return "Slack channel"
	}
	return "webhook"
}

// triggerExtras is what a member finds on a trigger's page, below the editor.
type triggerExtras struct {
	// Webhook is the trigger's bot, if that is the members'.
	Webhook *botRow
	// Upcoming is set if the trigger acts on cards by time.
	Upcoming *triggerUpcoming
}

// triggerUpcoming is a trigger's part of the plan.
type triggerUpcoming struct {
	// Unread is set if the plan could not be made in time, or is Pending.
	Unread bool
	// Pending is set if the editor's script asks for the plan, so that the form doesn't wait.
	Pending bool
	Days    int
	Steps   []upcomingStep
	More    int
}

// upcomingStep is what a trigger does next to one card.
type upcomingStep struct {
	Card *plan.CardPlan
	plan.Run
}

// TriggerExtras reads them. The page opens without whatever can't be read, and a preview needs none.
func (v *view) TriggerExtras(s *api.Subscription) (extras triggerExtras) {
	c := v.call
	if s == nil || c.Method != http.MethodGet {
		return extras
	}
	if bot := (api.Bot{}); c.exists("bots", s.BotID, &bot) && bot.ByMember {
		if rows, err := c.botRows([]api.Bot{bot}); err == nil {
			extras.Webhook = rows[0]
		}
	}
	switch hasEditor := s.ByMember; {
	case s.Disabled || !actsByTime(&s.SubscriptionSpec):
	case hasEditor && !c.URL.Query().Has("upcoming"):
		extras.Upcoming = &triggerUpcoming{Unread: true, Pending: true}
	default:
		extras.Upcoming = c.upcomingOf(s)
	}
	return extras
}

func (c *call) upcomingOf(s *api.Subscription) *triggerUpcoming {
	const listed = 8
	whole := c.quickPlan(plan.Request{Board: s.On.BoardID})
	if whole == nil {
		return &triggerUpcoming{Unread: true}
	}
	up := &triggerUpcoming{Days: whole.Days}
	for i := range whole.Cards {
		card := &whole.Cards[i]
		own := slices.DeleteFunc(slices.Clone(card.Steps), func(step plan.CardStep) bool { return step.Trigger != s.Name })
		if runs := plan.Runs(own); len(runs) > 0 {
			up.Steps = append(up.Steps, upcomingStep{card, runs[0]})
		}
	}
	slices.SortStableFunc(up.Steps, func(a, b upcomingStep) int { return a.At.Compare(b.At) })
	up.More = max(0, len(up.Steps)-listed)
	up.Steps = up.Steps[:len(up.Steps)-up.More]
	return up
}
