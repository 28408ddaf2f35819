package outbound

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// shortCommit is how much of a commit's hash is shown. Forges turn that into a link.
const shortCommit = 10

// originPull returns the number of the pull request from which the row's event came; 0 if there is none in the
// issue's repository. A launch that follows a run belongs to the card's newest open one.
func (a *Attempt) originPull() int64 {
	e := &a.Row.Event
	var at string
	switch {
	case a.Row.Posted.Comment.Pull != 0:
		return a.Row.Posted.Comment.Pull
	case e.FollowsRun() && a.Row.Job() == trigger.JobProgress && a.Row.Posted.At.IsZero():
		at = newestOpenPull(a.Card)
	case e.Kind == tracker.KindCommented && e.Comment != nil:
		at = e.Comment.URL
	case e.Notice == nil:
	case e.Kind == tracker.KindCommand:
		at = cmp.Or(e.Notice.PullRequest, e.Notice.URL)
	case !isForeign(a.Card, e.Notice.PullRequest):
		at = e.Notice.PullRequest
	}
	return pullNumber(a.Hook, a.Issue, e.After.LinkedPull(at))
}

// pullNumber returns the number of a pull request in an issue's repository, and 0 for any other, which may be private.
func pullNumber(hook *trigger.Hook, issue *tracker.External, url string) int64 {
	repo, number := provider.ParsePull(url)
	if !strings.EqualFold(repo, issue.Repo) || !hook.IsOn(url) {
		return 0
	}
	return number
}

// isForeign reports whether an outsider has linked the pull request. card may be nil.
func isForeign(card *tracker.Card, url string) bool {
	return card != nil && card.Link(url) != nil && !card.Counts(card.Link(url))
}

// newestOpenPull returns the URL of that pull request, or "". card may be nil.
func newestOpenPull(card *tracker.Card) string {
	if card == nil {
		return ""
	}
	for _, l := range slices.Backward(card.Links) {
		if cmp.Or(l.State, tracker.PullOpen) == tracker.PullOpen && card.Counts(&l) {
			return l.Value
		}
	}
	return ""
}

// otherPulls warns that a runner which opens pull requests works on an issue that already had somebody else's.
// It returns "" for any other launch.
func (a *Attempt) otherPulls(launch *trigger.Effect) string {
	hadPull := launch.Event.After != nil && launch.Event.After.OpenPulls > 0
	if !hadPull || a.Card == nil || !launch.Run.Unattended() {
		return ""
	}
	var names []string
	for _, url := range a.Card.OtherPulls() {
		name := "one in another repository"
		if pullNumber(a.Hook, a.Issue, url) != 0 {
			name = url
		}
		names = append(names, name)
	}
	return naming("Somebody else already has an open pull request for this issue (%s). The bot works separately, without that code.", listOf(slices.Compact(names)))
}

// cause says in Markdown what has started the row's launch; "" unless that belongs to a pull request.
func (a *Attempt) cause() string {
	if a.originPull() == 0 {
		return ""
	}
	return causeOf(&a.Row.Event)
}

func causeOf(e *trigger.Event) string {
	by := personName(e.Actor)
	n := cmp.Or(e.Notice, &tracker.Notice{})
	var commit string
	if n.Commit != "" {
		commit = " at " + literal(n.Commit[:min(len(n.Commit), shortCommit)])
	}
	switch {
	case e.ReportsRun():
		var report trigger.EffectReport
		_ = json.Unmarshal([]byte(e.Payload), &report) // triggerd wrote it
		return "the run of " + bold(tracker.NameOf(report.Bot))
	case e.FollowsRun():
		return "a change of the card by " + by
	case e.Comment != nil:
		return linkIfWeb("a comment by "+by, e.Comment.URL)
	case e.Kind == tracker.KindChangesRequested:
		return linkIfWeb("changes requested by "+by, n.URL)
	case e.Kind == tracker.KindApproved:
		return linkIfWeb("an approval by "+by, n.URL)
	case e.Kind == tracker.KindReviewed:
		return linkIfWeb("a review by "+by, n.URL)
	case e.Kind == tracker.KindChecksFailed:
		return linkIfWeb("failed checks", n.URL) + " (" + literal(n.Name) + ")" + commit
	case e.Kind == tracker.KindConflicted:
		return "a conflict with the base" + commit
	case e.Kind == tracker.KindPullLinked:
		return linkIfWeb("a newly linked pull request", n.URL)
	case e.Kind == tracker.KindMerged:
		return "the merge"
	case e.Kind == tracker.KindPullClosed:
		return "the close without a merge"
	}
	return linkIfWeb("the event `"+string(e.Kind)+"`", n.URL)
}

func personName(a tracker.Actor) string { return literal(wording.Person(trigger.AuthorName(a))) }

// literal returns Markdown that shows a name from a tracker as it is.
func literal(name string) string { return disarm.Literal(redact.Secrets(redact.OneLine(name))) }

// linkIfWeb is link for an address that anybody may have set.
func linkIfWeb(text, url string) string {
	if !strings.HasPrefix(url, "http") || address.Host(url) == "" {
		return text
	}
	return link(text, url)
}
