package web

import (
	"maps"
	"net/url"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// work is a launch at the top of its card.
type work struct {
	*api.Effect
	Line came
	// Approves says that its release approves an outsider's text, which is then shown as the bot receives it.
	Approves bool
	// FiredBy is the comment that fired a hold. The launch keeps that text, even if the card has another by now.
	FiredBy string
}

// readWork reads the card's pull requests and its launches. A running one may be older than the latest hundred.
func (d *cardPage) readWork(c *call) error {
	byID := make(map[string]*api.Effect)
	for _, state := range []trigger.State{"", trigger.StateRunning} {
		var list api.Page[api.Effect]
		if _, err := c.api.Get(c.Context(), c.path("effects"), url.Values{"card": {d.ID}, "state": {string(state)}, "limit": {"100"}}, &list); err != nil {
			return err
		}
		for i := range list.Items {
			byID[list.Items[i].ID] = &list.Items[i]
		}
	}
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(byID))) {
		d.launches = append(d.launches, byID[id])
	}
	if err := d.findReplaced(c); err != nil {
		return err
	}
	if err := d.readFiringComments(c); err != nil {
		return err
	}
	var pulls api.Page[ops.PullStatus]
	_, err := c.api.Get(c.Context(), c.cardPath("pull-requests"), nil, &pulls)
	d.Pulls = pulls.Items
	slices.Reverse(d.Pulls)
	return err
}

// readFiringComments reads the comments that fired the card's holds.
func (d *cardPage) readFiringComments(c *call) error {
	d.firedBy = make(map[string]string)
	for _, e := range d.launches {
		if e.State != trigger.StateHeld || e.EventKind != tracker.KindCommented {
			continue
		}
		var detail api.EffectDetail
		if _, err := c.api.Get(c.Context(), c.path("effects", e.ID), nil, &detail); err != nil {
			return err
		}
		if comment := detail.Event.Comment; comment != nil {
			d.firedBy[e.ID] = comment.Text
		}
	}
	return nil
}

// holdsOutsider reports whether a launch waits for the approval of an outsider's text.
func holdsOutsider(e *api.Effect) bool {
	return e.State == trigger.StateHeld && (e.Reason == trigger.ReasonOutsider || e.Reason == trigger.ReasonOutsiderEdit)
}

// findReplaced finds the outsiders' holds that the inbox leaves out, because their release would start nothing.
func (d *cardPage) findReplaced(c *call) error {
	if !slices.ContainsFunc(d.launches, holdsOutsider) {
		return nil
	}
	inbox, err := c.inbox(false)
	if err != nil || inbox.AtLeast {
		return err
	}
	for _, e := range d.launches {
		if holdsOutsider(e) && !slices.ContainsFunc(inbox.Items, func(i ops.InboxItem) bool { return i.Launch == e.ID }) {
			d.replaced = append(d.replaced, e.ID)
		}
	}
	return nil
}

// isTimer reports whether an effect only waits for its trigger's time to pass.
func isTimer(e *api.Effect) bool {
	return e.State == trigger.StateWaiting && e.Reason.AwaitsTime()
}

// currentWork returns the launches that are in progress or need a person, the running ones first, and the
// latest result unless a run is in progress.
func (t *told) currentWork() (out []work) {
	var result *api.Effect
	for _, e := range t.launches {
		switch job := e.Job(); {
		case slices.Contains(t.replaced, e.ID):
		case job.IsAction() && (e.State == trigger.StateHeld || e.State.Parked()):
			out = append(out, work{Effect: e, Line: t.action(e)[0]})
		case !job.ForBot() || isTimer(e) || e.MadeGoodBy != "":
		case !e.State.Over():
			out = append(out, work{Effect: e, Line: t.outcome(e)})
		case e.Outcome.Launched() && (result == nil || result.Run == nil && e.Run != nil): // a run, rather than a notification
			result = e
		}
	}
	rank := func(w work) int {
		if w.State == trigger.StateRunning {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(out, func(a, b work) int { return rank(a) - rank(b) })
	if result != nil && (len(out) == 0 || out[0].State != trigger.StateRunning) {
		out = append(out, work{Effect: result, Line: t.outcome(result)})
	}
	for i := range out {
		out[i].Approves = holdsOutsider(out[i].Effect)
		out[i].FiredBy = t.firedBy[out[i].ID]
	}
	return out
}

// leads reports whether a launch is at the top of the card.
func (d *cardPage) leads(id string) bool {
	return slices.ContainsFunc(d.Work, func(w work) bool { return w.ID == id })
}

// author returns the bot whose branch is the card's: the first to report a pull request, or else commits, or
// else a worktree. A later bot, such as a reviewer, works on a local branch of its own.
func (d *cardPage) author() string {
	bot, best := "", 0
	for _, e := range d.launches {
		if e.Run == nil || e.Run.Work == nil {
			continue
		}
		rank := 1
		if _, pull := tracker.ParsePullURL(e.Run.URL); pull != "" {
			rank = 3
		} else if e.Run.Work.Commits > 0 {
			rank = 2
		}
		if rank >= best {
			bot = e.Bot
			best = rank
		}
	}
	return bot
}

// worktree returns the latest launch of the card's author that has reported a worktree; nil if there is none.
func (d *cardPage) worktree() *api.Effect {
	author := d.author()
	if i := slices.IndexFunc(d.launches, func(e *api.Effect) bool { return e.Bot == author && e.Run != nil && e.Run.Work != nil }); i >= 0 {
		return d.launches[i]
	}
	return nil
}

// Facts returns the card's worktree, and the sum of its runs' usage.
func (d *cardPage) Facts() (facts []wording.Fact) {
	if e := d.worktree(); e != nil {
		facts = wording.WorkFacts(e.Run.Work)
	}
	if d.Usage != nil {
		facts = append(facts, wording.Fact{Name: "Usage", Text: wording.UsageSum(d.Usage, 0)})
	}
	return facts
}

// runFacts returns the facts of one launch that Facts doesn't have, without another bot's local branch.
func (d *cardPage) runFacts(e *api.Effect) []wording.Fact {
	if e.Run == nil {
		return nil
	}
	run := *e.Run
	if shown := d.worktree(); shown != nil && shown.ID == e.ID {
		run.Work = nil
	} else if run.Work != nil && e.Bot != d.author() {
		run.Work = new(*run.Work)
		run.Work.Branch = ""
	}
	others := slices.ContainsFunc(d.launches, func(o *api.Effect) bool { return o.Run != nil && o.ID != e.ID })
	if !others && d.Usage != nil {
		return nil
	}
	return wording.RunFacts(&run, d.Usage != nil || e.Run.Work != nil)
}

// OtherLinks returns the card's links that are not among its pull requests.
func (d *cardPage) OtherLinks() []shownLink {
	return slices.DeleteFunc(cardLinks(d.CardHead, d.RunURL, 0), func(l shownLink) bool {
		return slices.ContainsFunc(d.Pulls, func(p ops.PullStatus) bool { return tracker.LinkKey(p.URL) == tracker.LinkKey(l.Text) })
	})
}
