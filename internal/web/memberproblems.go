package web

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// A member's problems stand above the triggers. First come those that the application is told of, in the same words.
// Then come the runs that wait for a decision without being such a problem, and the late feed.

// memberProblem is one of them, with its buttons.
type memberProblem struct {
	// Class is that of a state.
	Class         string
	Title, Detail string
	// Runs are the latest of its runs, and MoreRuns counts the others.
	Runs     []ops.WaitingEffect
	MoreRuns int
	// Unanswered is set if each run needs a decision of its own, because its request got no response.
	Unanswered bool
	Buttons    []problemButton
	// Resumes is the trigger that the button Resume is for.
	Resumes string

	kind ops.TroubleKind
	// skipping is the trigger, if the problem is that its runs skip labels or people.
	skipping string
}

// problemButton leads to a page or a question.
type problemButton struct{ Text, To string }

// exactCauses marks an address whose causes are not grouped across bots.
const exactCauses = "exact"

// problemReader collects a member's problems.
type problemReader struct {
	*call
	triggers []api.Subscription
	bots     []api.Bot
	// causes has those that no problem shows yet.
	causes []ops.EffectCause
	found  []memberProblem
}

// memberProblems reads the problems, and updates the tenant's badge.
func (c *call) memberProblems() ([]memberProblem, error) {
	r := &problemReader{call: c}
	var announced api.Page[api.MemberProblem]
	var causes ops.CauseList
	if _, err := c.api.Get(c.Context(), c.path("member-problems"), nil, &announced); err != nil {
		return nil, err
	}
	if _, err := c.api.Get(c.Context(), c.path("effects", "causes"), nil, &causes); err != nil {
		return nil, err
	}
	r.causes = causes.Causes
	var err error
	if r.triggers, err = c.triggers(); err != nil {
		return nil, err
	}
	if r.bots, err = c.bots(); err != nil {
		return nil, err
	}
	for i := range announced.Items {
		r.addAnnounced(&announced.Items[i])
	}
	for len(r.causes) > 0 {
		r.addUnannounced(r.takeAlike(r.causes[0]))
	}
	if err := r.addSkipping(); err != nil {
		return nil, err
	}
	if err := r.addStalled(announced.Items); err != nil {
		return nil, err
	}
	if feed, _ := c.feed(); feed.late { // reading the bots has reported any error
		r.found = append(r.found, memberProblem{Class: "late"})
	}
	c.memberBadges.Put(c.Tenant, badgeOf(r.found), time.Now().Add(problemsKeptFor), problemsKeptTenants)
	return r.found, nil
}

// memberBadge counts a member's problems. The count may be as old as problemsKeptFor.
func (c *call) memberBadge() (badge, error) {
	if c.Tenant != c.Me.Tenant { // the page that denies another tenant has a badge too, and no API call guards the cache
		return badge{}, nil
	}
	if recent, valid := c.memberBadges.Get(c.Tenant, time.Now()); valid {
		return recent, nil
	}
	problems, err := c.memberProblems()
	return badgeOf(problems), err
}

func badgeOf(problems []memberProblem) badge {
	if len(problems) == 0 {
		return badge{}
	}
	var titles []string
	for i := range problems {
		titles = append(titles, problems[i].Title)
	}
	return badge{Count: atLeast(len(problems), false), Digest: textKey(strings.Join(titles, "\n"))}
}

// take removes the causes that meet a condition, and returns them.
func (r *problemReader) take(meets func(*ops.EffectCause) bool) (taken []ops.EffectCause) {
	r.causes = slices.DeleteFunc(r.causes, func(cause ops.EffectCause) bool {
		if !meets(&cause) {
			return false
		}
		taken = append(taken, cause)
		return true
	})
	return taken
}

// takeAlike takes the causes that differ from one only in their errors' texts, as one alert covers those.
func (r *problemReader) takeAlike(like ops.EffectCause) []ops.EffectCause {
	return r.take(func(cause *ops.EffectCause) bool {
		sameOwner := cause.Bot == like.Bot && cause.Subscription == like.Subscription
		sameFailure := cause.State == like.State && cause.Reason == like.Reason && cause.Status == like.Status
		bothPaused := isBehindPause(cause) && isBehindPause(&like)
		return sameOwner && (sameFailure || bothPaused)
	})
}

func (r *problemReader) addAnnounced(announced *api.MemberProblem) {
	problem := memberProblem{Class: "failed", Title: wording.Capital(announced.Summary), kind: ops.TroubleKind(announced.Kind)}
	isItsCause := func(cause ops.EffectCause) bool {
		if problem.kind == ops.TroubleSubscriptionPaused {
			return cause.Subscription == announced.Subscription && isBehindPause(&cause)
		}
		return slices.ContainsFunc(cause.Effects, func(e ops.WaitingEffect) bool { return e.ID == announced.Effect })
	}
	if i := slices.IndexFunc(r.causes, isItsCause); i >= 0 {
		r.addDecisions(&problem, r.takeAlike(r.causes[i]))
	}
	if problem.kind == ops.TroubleSubscriptionPaused {
		r.addResume(&problem, announced.Subscription)
	}
	r.addOwner(&problem, announced.Subscription, announced.Bot)
	r.found = append(r.found, problem)
}

// addUnannounced adds the problem of causes that are alike.
func (r *problemReader) addUnannounced(causes []ops.EffectCause) {
	cause := &causes[0]
	count := 0
	for i := range causes {
		count += causes[i].Count
	}
	runs := wording.Plural(count, "run")
	if cause.AtLeast {
		runs = "At least " + runs
	}
	owner := r.called().BotMention(cause.Bot)
	if cause.Subscription != "" {
		owner = r.called().Mention(cause.Subscription)
	}
	problem := memberProblem{Class: "held"}
	switch {
	case cause.Reason == trigger.ReasonPoison: // its trigger was fixed, and only an editor can retry the events
		return
	case isBehindPause(cause):
		problem.Title = wording.Capital(owner) + " is paused, with " + strings.ToLower(runs) + " waiting"
		r.addResume(&problem, cause.Subscription)
	case cause.State == trigger.StateHeld:
		problem.Title = runs + " of " + owner + " can’t start without your approval"
		problem.Detail = wording.Sentence(wording.Of(&trigger.Effect{State: cause.State, Reason: cause.Reason, ForMember: true}).Text)
	case cause.State == trigger.StateRunning:
		problem.Title = wording.Capital(owner) + " has a question"
	case cause.State == trigger.StateReconcile:
		problem.Title = runs + " of " + owner + " got no response"
	default:
		problem.Class = "failed"
		problem.Title = runs + " of " + owner + " failed"
	}
	r.addDecisions(&problem, causes)
	r.addOwner(&problem, cause.Subscription, cause.Bot)
	r.found = append(r.found, problem)
}

// addDecisions adds the runs of causes that are alike, and the buttons that decide about all of them.
func (r *problemReader) addDecisions(problem *memberProblem, causes []ops.EffectCause) {
	first := &causes[0]
	if first.Reason == trigger.ReasonPoison {
		return
	}
	query := url.Values{exactCauses: {"1"}}
	for i := range causes {
		query.Add("cause", causes[i].ID)
		problem.Runs = append(problem.Runs, causes[i].Effects...)
		problem.MoreRuns += causes[i].Count
	}
	const listed = 3
	problem.Runs = problem.Runs[:min(len(problem.Runs), listed)]
	problem.MoreRuns -= len(problem.Runs)
	button := func(text string, action trigger.Action) {
		problem.Buttons = append(problem.Buttons, problemButton{text, r.to("attention") + "?" + string(action) + "=chosen&" + query.Encode()})
	}
	switch {
	case first.State == trigger.StateReconcile:
		problem.Class = "unclear"
		problem.Unanswered = true
		problem.Detail = "Check whether each request has arrived. It is not repeated without you."
	case first.State == trigger.StateFailed:
		button("Retry…", trigger.ActionReplay)
		button("Discard…", trigger.ActionDiscard)
	case first.State == trigger.StateHeld && !isBehindPause(first):
		button("Approve…", trigger.ActionRelease)
		button("Discard…", trigger.ActionDiscard)
	}
}

func (r *problemReader) addResume(problem *memberProblem, name string) {
	problem.Class = "held"
	i := slices.IndexFunc(r.triggers, func(s api.Subscription) bool { return s.Name == name })
	switch {
	case i < 0 || !r.triggers[i].Paused:
	case startableByMembers(&r.triggers[i]):
		problem.Resumes = name
	default:
		problem.Detail = wording.Sentence(lockedByEditor)
	}
}

// addOwner adds the button that leads to what is broken, if that exists and is the members'.
func (r *problemReader) addOwner(problem *memberProblem, subscription, bot string) {
	switch {
	case slices.ContainsFunc(r.triggers, func(s api.Subscription) bool { return s.Name == subscription }):
		problem.Buttons = append(problem.Buttons, problemButton{"Open the trigger", r.to("triggers", subscription)})
	case slices.ContainsFunc(r.bots, func(b api.Bot) bool { return b.Name == bot && b.ByMember }):
		problem.Buttons = append(problem.Buttons, problemButton{"Open the webhook", r.to("bots", bot)})
	}
}

// addSkipping adds the members' triggers whose latest runs have all skipped a label or a person that the board lacks.
// Only a computed name can do that unnoticed, because any other marks its trigger.
func (r *problemReader) addSkipping() error {
	for i := range r.triggers {
		s := &r.triggers[i]
		if !s.ByMember || s.Disabled || len(s.Dangling) > 0 || !computesNames(s.Do) {
			continue
		}
		var rows api.Page[api.Effect]
		query := url.Values{"subscription": {s.Name}, "state": {string(trigger.StateDone)}, "limit": {"5"}}
		if _, err := r.api.Get(r.Context(), r.path("effects"), query, &rows); err != nil {
			return err
		}
		latest := slices.DeleteFunc(rows.Items, func(e api.Effect) bool { return !e.Outcome.Applied() || e.UpdatedAt.Before(s.ChangedAt) })
		skipsNothing := func(e api.Effect) bool {
			return e.Undeclared == nil || len(e.Undeclared.Labels)+len(e.Undeclared.People) == 0
		}
		if len(latest) == 0 || slices.ContainsFunc(latest, skipsNothing) {
			continue
		}
		what := "a person who is not on the board"
		if len(latest[0].Undeclared.Labels) > 0 {
			what = "a label that the board doesn’t have"
		}
		problem := memberProblem{Class: "failed", Title: wording.Capital(r.called().Mention(s.Name)) + " keeps skipping " + what, skipping: s.Name}
		r.addOwner(&problem, s.Name, "")
		r.found = append(r.found, problem)
	}
	return nil
}

// computesNames reports whether an action adds labels or assignees that an expression yields.
func computesNames(do *trigger.CardAction) bool {
	return do != nil && slices.ContainsFunc(slices.Concat(do.AddLabels, do.Assign), match.HasExpression)
}

// addStalled adds the members' bots whose requests wait because the bot fails or is paused. An alert follows only later.
func (r *problemReader) addStalled(announced []api.MemberProblem) error {
	own := slices.DeleteFunc(slices.Clone(r.bots), func(b api.Bot) bool {
		return !b.ByMember || slices.ContainsFunc(announced, func(p api.MemberProblem) bool {
			ofEndedRuns := p.Kind == string(ops.TroubleFailed) || p.Kind == string(ops.TroubleReconcile)
			return p.Bot == b.Name && !ofEndedRuns
		})
	})
	if len(own) == 0 {
		return nil
	}
	rows, err := r.botRows(own)
	for _, row := range rows {
		detail := map[ops.BotState]string{
			ops.BotFails:  strings.TrimSpace(wording.Sentence(row.Health.Cause) + " The requests are retried automatically."),
			ops.BotPaused: "It is paused. The requests wait until it is resumed.",
		}[row.Health.State]
		if detail == "" || row.Health.Waiting.N == 0 {
			continue
		}
		problem := memberProblem{Class: "held", Title: wording.Capital(r.called().BotMention(row.Name)) + " has yet to receive " + wording.Plural(row.Health.Waiting.N, "request"), Detail: detail}
		r.addOwner(&problem, "", row.Name)
		switch {
		case row.Health.State != ops.BotPaused:
		case r.pauseOver("") != "":
			problem.Detail = "The requests wait, because " + byAdministrator + "."
		default:
			query := url.Values{"bot": {row.Name}, "discard": {queuedLaunches}}
			problem.Buttons = append(problem.Buttons, problemButton{"Discard…", r.to("attention") + "?" + query.Encode()})
		}
		r.found = append(r.found, problem)
	}
	return err
}
