package outbound

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// namesMax limits the names of checks or people in a sentence.
const namesMax = 5

// work is what the beginning of a reply to `why` depends on.
type work struct {
	*command
	// issue has the card's triggers in the order in which the card meets them.
	issue *words.Issue
	// pull is nil if the card has none.
	pull *tracker.PullRequest
}

// sayState begins the reply with the state of the card's work, and one next step. It returns the launch that
// this describes, or nil.
func (c *command) sayState(ctx context.Context, triggers []trigger.Subscription) (*trigger.Effect, error) {
	board, err := c.Store.Boards().Get(ctx, c.card.TenantID, c.card.BoardID)
	if err != nil {
		return nil, err
	}
	pulls, err := links.Links{Store: c.Store}.Pulls(ctx, c.card)
	if err != nil {
		return nil, err
	}
	w := &work{command: c, issue: c.issueOn(board, triggers), pull: c.meantPull(pulls)}
	launch := w.decisive()
	if launch == nil {
		state := "is running nothing for this issue."
		if w.finished() {
			state = "is running nothing, because this issue is finished."
		}
		c.reply = append(c.reply, sentences(bold(ownName), state, w.pullState(), "Next step: "+w.nextStep(ctx)+"."))
		return nil, nil //nolint:nilnil // as documented
	}
	post, err := postOf(ctx, c.Store, launch, true)
	addQuestion(&post, launch, c.bots[launch.BotID], c.hook)
	switch {
	case launch.Reason == trigger.ReasonRounds && wording.Approvable(launch):
		post.Next = "Next step: comment `/triggerd approve` for more rounds."
	case launch.State == trigger.StateReconcile:
		post.Next = "Next step: decide about it on the card in triggerd."
	case post.Next == "":
		post.Next = "Next step: wait for its result."
	}
	c.say(nameOf(launch), post.Says+post.Why+". "+post.Next)
	if w.pull != nil {
		c.reply = append(c.reply, w.pullState())
	}
	return launch, err
}

// meantPull returns the pull request on which the command was written, or else the newest open one, or the newest.
func (c *command) meantPull(pulls []tracker.PullRequest) *tracker.PullRequest {
	e := &c.row.Event
	for _, url := range []string{e.After.LinkedPull(e.Notice.URL), newestOpenPull(c.card)} {
		if at := slices.IndexFunc(pulls, func(pr tracker.PullRequest) bool { return tracker.LinkKey(pr.URL) == tracker.LinkKey(url) }); at >= 0 {
			return &pulls[at]
		}
	}
	if len(pulls) == 0 {
		return nil
	}
	return &pulls[len(pulls)-1]
}

// decisive returns the launch on which the work depends now, or nil.
func (w *work) decisive() *trigger.Effect {
	for _, matters := range []func(*trigger.Effect) bool{
		func(row *trigger.Effect) bool { return row.Question() != "" },
		func(row *trigger.Effect) bool { return row.State == trigger.StateRunning },
		isOnItsWay,
	} {
		for i := range w.launches {
			if matters(&w.launches[i]) {
				return &w.launches[i]
			}
		}
	}
	last := w.lastLaunch()
	if last != nil && !w.finished() && (wording.Retriable(last) || last.State == trigger.StateReconcile) {
		return last
	}
	return nil
}

func isOnItsWay(row *trigger.Effect) bool {
	return !row.State.Over() && !row.State.Parked() && !row.Reason.AwaitsTime()
}

// lastLaunch returns the newest launch that has reached its bot or failed, or nil.
func (w *work) lastLaunch() *trigger.Effect {
	for i, row := range slices.Backward(w.launches) {
		if row.Job().ForBot() && (row.Outcome.Launched() || row.State.Parked()) {
			return &w.launches[i]
		}
	}
	return nil
}

func (w *work) finished() bool { return w.issue.Finishes(w.card.ColumnID) }

// nextStep says what a person can do while nothing runs.
func (w *work) nextStep(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, explainTime)
	defer cancel()
	command := w.roundCommand(ctx)
	pullOpen := w.pull != nil && w.pull.State == tracker.PullOpen
	last := w.lastLaunch()
	switch {
	case w.finished():
		return "reopen the issue if it needs more work"
	case pullOpen:
		return w.nextOnPull(command)
	case w.pull != nil && w.pull.State == tracker.PullMerged:
		return "close the issue"
	case w.pull == nil && last != nil && last.Outcome == trigger.OutcomeSucceeded && command != "":
		return "read the last result, and comment " + command + " if it needs more work"
	}
	return w.startAdvice(ctx)
}

// nextOnPull is nextStep for an open pull request. command is the result of roundCommand.
func (w *work) nextOnPull(command string) string {
	if pullNumber(w.hook, w.card.External, w.pull.URL) == 0 {
		return "review the pull request"
	}
	needsWork := len(w.problems()) > 0
	f := w.pull.Feedback
	undecided := !f.ChecksDelayedUntil().IsZero() || slices.ContainsFunc(f.Checks, func(c tracker.Check) bool { return c.Provisional })
	switch {
	case undecided:
		return "wait for the unfinished checks, after which a failure counts"
	case needsWork && command != "":
		return "comment " + command + " with what should change"
	case needsWork:
		return "push a fix"
	case w.checks(tracker.CheckCancelled) != "":
		return "run the cancelled checks again"
	case w.reviewers(tracker.KindApproved) == "":
		return "review the pull request"
	case w.checks(tracker.CheckPending) != "":
		return "merge the pull request once its checks have passed"
	}
	return "merge the pull request"
}

// roundCommand returns the command that launches the bot which has begun the work, or else any agent; "" if none does.
func (w *work) roundCommand(ctx context.Context) (command string) {
	first := slices.IndexFunc(w.launches, func(row trigger.Effect) bool { return w.pull != nil && row.LatestRun().URL == w.pull.URL })
	for _, m := range w.issue.Triggers {
		s := m.Subscription()
		switch {
		case !w.startsByCommand(ctx, m):
		case w.mayDecline(w.bots[s.BotID]):
		case first >= 0 && s.BotID != w.launches[first].BotID:
		case command == "" || s.On.Command == "fix": // the usual workflow's
			command = "`/" + s.On.Command + "`"
		}
	}
	return command
}

// mayDecline reports whether a bot's runner may decline a command, because the pull request is somebody else's.
func (w *work) mayDecline(bot *trigger.Bot) bool {
	hasRunner := bot != nil && bot.Kind == trigger.BotPull
	return hasRunner && w.pull != nil && w.card.IsOtherPull(w.pull.URL)
}

// pullState describes the pull request; "" if there is none.
func (w *work) pullState() string {
	if w.pull == nil {
		return ""
	}
	number := pullNumber(w.hook, w.card.External, w.pull.URL)
	if number == 0 {
		return fmt.Sprintf("Its pull request is %s.", w.pull.State)
	}
	state := link(fmt.Sprint("Pull request #", number), w.pull.URL) + " is " + string(w.pull.State) + "."
	if w.pull.State != tracker.PullOpen {
		return state
	}
	return sentences(state, sentences(w.problems()...), naming("Cancelled checks: %s.", w.checks(tracker.CheckCancelled)),
		naming("Unfinished checks: %s.", w.checks(tracker.CheckPending)), naming("It is approved by %s.", w.reviewers(tracker.KindApproved)))
}

// problems returns a sentence for each reason to change the pull request.
func (w *work) problems() []string {
	all := []string{
		naming("Failed checks: %s.", w.checks(tracker.CheckFailed)),
		naming("Changes are requested by %s.", w.reviewers(tracker.KindChangesRequested)),
		naming("A review by %s only comments, and has started no round.", w.unheardReviewers()),
	}
	if w.pull.Feedback.Merge == tracker.MergeConflict {
		all = append(all, "It conflicts with its base.")
	}
	return slices.DeleteFunc(all, isEmpty)
}

// checks names the head commit's checks in a state.
func (w *work) checks(state tracker.CheckState) string {
	var names []string
	for _, check := range w.pull.Feedback.Checks {
		switch {
		case check.State != state:
		case check.Waits:
			names = append(names, literal(check.Name)+" (waits for a person)")
		case check.Base == tracker.CheckFailed:
			names = append(names, literal(check.Name)+" (fails on the base too)")
		default:
			names = append(names, literal(check.Name))
		}
	}
	return listOf(names)
}

// reviewers names the people whose latest verdict on the head commit is of a kind.
func (w *work) reviewers(kind tracker.Kind) string {
	f := w.pull.Feedback
	var names []string
	for i := range f.Reviews {
		r := &f.Reviews[i]
		if !r.HasVerdict() || f.Outdates(r) {
			continue
		}
		names = slices.DeleteFunc(names, func(name string) bool { return name == personName(r.Actor) })
		if r.Kind() == kind {
			names = append(names, personName(r.Actor))
		}
	}
	return listOf(names)
}

// unheardReviewers names the people whose review of the head commit has no verdict, and was followed by no launch.
func (w *work) unheardReviewers() string {
	f := w.pull.Feedback
	var names []string
	for i := range f.Reviews {
		r := &f.Reviews[i]
		saysSomething := r.ForAgent() || slices.ContainsFunc(r.Comments, func(c tracker.ReviewComment) bool { return c.ForAgent() })
		heard := slices.ContainsFunc(w.launches, func(row trigger.Effect) bool { return row.Job().ForBot() && !row.CreatedAt.Before(r.At) })
		switch {
		case r.HasVerdict():
			names = slices.DeleteFunc(names, func(name string) bool { return name == personName(r.Actor) })
		case r.Actor.Kind != tracker.ActorHuman || f.Outdates(r):
		case saysSomething && !heard:
			names = append(names, personName(r.Actor))
		}
	}
	return listOf(names)
}

func listOf(names []string) string {
	names = tracker.UniqueFold(names)
	if len(names) > namesMax {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:namesMax], ", "), len(names)-namesMax)
	}
	return strings.Join(names, ", ")
}

// naming returns a sentence with names; "" if there are none.
func naming(format, names string) string {
	if names == "" {
		return ""
	}
	return fmt.Sprintf(format, names)
}

func sentences(all ...string) string { return strings.Join(slices.DeleteFunc(all, isEmpty), " ") }

func isEmpty(text string) bool { return text == "" }
