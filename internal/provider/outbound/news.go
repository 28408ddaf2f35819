package outbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// ownName begins the comments that are about no launch.
const ownName = "triggerd"

// news is what there is to say about a launch.
type news struct {
	// Post is empty if there is nothing to say.
	wording.Post
	// conclusion is that of the check run; empty while the launch goes on.
	conclusion string
	// again is when to look at the launch again; 0 if it has ended.
	again time.Duration
}

// postOf returns what the card shows of a launch, as far as it may be public.
func postOf(ctx context.Context, store trigger.Store, launch *trigger.Effect, commands bool) (wording.Post, error) {
	launch = new(*launch) // it gets the names of its blockers
	wait, err := ops.WaitFor(ctx, store, launch)
	s := wording.Situation{Wait: wait.Code, Commands: commands}
	if err == nil && launch.State == trigger.StateHeld {
		if s.Trigger, err = store.Subscriptions().Get(ctx, launch.TenantID, launch.SubscriptionID); errors.Is(err, tracker.ErrNotFound) {
			err = nil
		}
	}
	return wording.PostOf(launch, s), err
}

// newsOf returns the news of a launch. Before the bot has started there are none, unless a person has to act,
// the launch has waited for quietWait, or posted is set: then the tracker already shows it.
func newsOf(launch *trigger.Effect, post wording.Post, posted bool, now time.Time) news {
	n := news{Post: post, conclusion: conclusionOf(launch)}
	switch {
	case launch.State == trigger.StateRunning:
		n.again = retry.Growing(now.Sub(launch.LatestRun().StartedAt), lookMin, lookMax)
	case launch.State == trigger.StateHeld && launch.Reason.AsksPerson():
		n.again = waitMax
	case n.conclusion != "":
	case launch.State.Over() && posted, launch.Outcome == trigger.OutcomeOtherPull && launch.Event.Comment != nil:
		n.conclusion = "cancelled"
	case launch.State.Over():
		return news{}
	default:
		waited := now.Sub(duration.Later(launch.CreatedAt, launch.DueAt))
		n.again = retry.Growing(waited, lookMax, waitMax)
		switch {
		case posted, launch.Deferred():
		case waited < quietWait:
			return news{again: quietWait - waited}
		case post.Why == "", launch.Reason.AwaitsTime():
			return news{again: retry.Growing(waited, lookMin, waitMax)}
		}
	}
	return n
}

// onlyNotifies reports whether a bot's launches are messages, which the tracker does not show.
func onlyNotifies(bot *trigger.Bot) bool { return bot != nil && bot.KindOf() == trigger.BotSlack }

// onlyAccepted reports whether a launch was a notification: an HTTP bot has accepted it, and there is no run to follow.
// The response of a tracker's API has a URL too, but not that of a run.
func onlyAccepted(launch *trigger.Effect, bot *trigger.Bot, hook *trigger.Hook) bool {
	if bot == nil || bot.KindOf() != trigger.BotHTTP || bot.KnowsRuns() || launch.Outcome != trigger.OutcomeLaunched {
		return false
	}
	runURL := launch.LatestRun().URL
	return runURL == "" || isTrackerAPI(hook, runURL) || isTrackerAPI(hook, bot.URL)
}

// isTrackerAPI reports whether a URL, which may have placeholders in its path, belongs to the API of a hook's tracker.
func isTrackerAPI(hook *trigger.Hook, url string) bool {
	url = strings.ToLower(url)
	server := strings.ToLower(hook.ServerURL())
	return strings.HasPrefix(url, server+"/api/") || strings.HasPrefix(url, strings.Replace(server, "://", "://api.", 1)+"/")
}

// addQuestion adds a launch's open question to its post, with the way to answer it. It reports whether there is one.
func addQuestion(post *wording.Post, launch *trigger.Effect, bot *trigger.Bot, hook *trigger.Hook) bool {
	if launch.Question() == "" || bot == nil || !bot.ReadsReplies() {
		return false
	}
	post.Quote = launch.Question()
	post.Next = wording.AnswerOnCard
	if hook.SyncsComments() {
		post.Next = wording.AnswerHere
	}
	return true
}

// conclusionOf returns the conclusion of the check run of a launch that failed or reached its bot.
func conclusionOf(launch *trigger.Effect) string {
	switch {
	case launch.State == trigger.StateFailed && launch.Reason == trigger.ReasonRunLost:
		return "timed_out"
	case launch.State == trigger.StateFailed:
		return "failure"
	case launch.State == trigger.StateReconcile:
		return "neutral"
	case launch.State != trigger.StateDone:
	case launch.Outcome == trigger.OutcomeLaunched:
		return "neutral"
	case launch.Outcome == trigger.OutcomeSucceeded:
		return "success"
	case launch.Outcome == trigger.OutcomeStopped:
		return "cancelled"
	}
	return ""
}

// nameOf returns the name of a row's bot, or of its trigger if it has none.
func nameOf(row *trigger.Effect) string { return tracker.NameOf(cmp.Or(row.BotID, row.SubscriptionID)) }

func bold(name string) string { return "**" + name + "**" }

// render returns Markdown with texts of agents and people as a tracker may show it.
func render(markdown string) string { return disarm.Markdown(redact.Prose(markdown)) }

// launchText returns a post in Markdown, with links. cause, and base, the address of the web UI, may be empty.
func launchText(launch *trigger.Effect, post wording.Post, cause, base string) string {
	text := bold(nameOf(launch)) + " " + post.Says + post.Why
	switch quote := strings.TrimSpace(post.Quote); {
	case quote == "":
		text += "."
	case strings.Contains(quote, "\n"), launch.Question() != "":
		text += ":\n\n" + quote
	default:
		text += ": " + quote
	}
	text = render(text)
	if post.Next != "" {
		text += "\n\n" + render(post.Next)
	}
	parts := []string{"Trigger: `" + tracker.NameOf(launch.SubscriptionID) + "`"}
	if cause != "" {
		parts = slices.Insert(parts, 0, "In response to "+cause)
	}
	at := launch.LatestRun().URL
	if _, pull := tracker.ParsePullURL(at); pull != "" {
		parts = append(parts, link("pull request", at))
	} else if at != "" {
		parts = append(parts, link("details", at))
	}
	if base != "" {
		card := tracker.Card{TenantID: launch.TenantID, ID: launch.CardID} // without its issue, so that the URL is its page
		parts = append(parts, link("card", card.URL(base)))
	}
	return text + "\n\n" + strings.Join(parts, " · ")
}

// inLink escapes what would end the address of a link.
var inLink = strings.NewReplacer("<", "%3C", ">", "%3E", "\\", "%5C", "`", "%60", "\n", "", "\r", "")

func link(text, address string) string { return "[" + text + "](<" + inLink.Replace(address) + ">)" }
