package web

import (
	"cmp"
	"html/template"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// noticesNamed is how many checks that did not succeed are named. The others are counted.
const noticesNamed = 5

// pullWords has the words before the pull request, for each of tracker.PullKinds.
var pullWords = map[tracker.Kind]string{
	tracker.KindChangesRequested: "requested changes in ",
	tracker.KindReviewed:         "left review comments in ",
	tracker.KindApproved:         "approved ",
	tracker.KindChecksFailed:     "reported failed checks of ",
	tracker.KindConflicted:       "reported a merge conflict in ",
	tracker.KindPullLinked:       "linked ",
	tracker.KindPullClosed:       "closed ",
}

// pullNotice names the pull request of a notice, with a link to its review or check.
func pullNotice(kind tracker.Kind, n *tracker.Notice) phrase {
	_, pull := tracker.ParsePullURL(n.URL)
	name := resultName(cmp.Or(n.PullRequest, pull))
	if kind == tracker.KindChecksFailed {
		return phrase{name + " (", noticeLink(n, n.Name), ")"}
	}
	return phrase{noticeLink(n, name)}
}

// pullChanges names each kind of change of a card's own pull request once.
func pullChanges(list []tracker.Notice) phrase {
	var changes []string
	for i := range list {
		changes = append(changes, wording.PullChange(&list[i]))
	}
	return join(each(tracker.UniqueFold(changes), func(change string) string { return change }), "and")
}

// namesHost reports whether an entry with notices is shown as the tracker's, and not as its actor's. The actor of
// a check is whoever has pushed the commit.
func namesHost(e *api.TimelineEntry) bool {
	switch e.Kind {
	case tracker.KindCheckRun, tracker.KindWorkflowRun, tracker.KindLinksChanged, tracker.KindPushed, tracker.KindPlanningChanged:
		return true
	}
	return e.Actor.Kind == tracker.ActorSystem && e.Kind != tracker.KindMerged
}

// noticeWords says what happened around a card: "ran 12 checks: lint (failure) and 11 with success".
func noticeWords(kind tracker.Kind, list []tracker.Notice) phrase {
	result := func(n *tracker.Notice) string { return strings.ReplaceAll(n.Result, "_", " ") }
	if kind == tracker.KindMerged {
		return phrase{"merged ", join(each(list, func(n tracker.Notice) template.HTML { return noticeLink(&n, resultName(n.URL)) }), "and")}
	}
	if kind == tracker.KindPlanningChanged {
		return phrase{"reported ", pullChanges(list)}
	}
	if kind == tracker.KindLinksChanged || kind == tracker.KindPushed {
		return phrase{"reported ", join(each(list, func(n tracker.Notice) phrase { return phrase{noticeLink(&n, resultName(n.URL)), " as " + n.Result} }), "and")}
	}
	if before, ok := pullWords[kind]; ok {
		return phrase{before, join(each(list, func(n tracker.Notice) phrase { return pullNotice(kind, &n) }), "and")}
	}
	if kind == tracker.KindReview {
		it := "it"
		in := ""
		if pull := list[0].PullRequest; pull != "" {
			it = resultName(pull)
			in = " in " + it
		}
		words, ok := map[string]string{"approved": "approved " + it, "changes_requested": "asked for changes" + in}[list[0].Result]
		if !ok {
			words = "reviewed " + it
		}
		return phrase{noticeLink(&list[0], words)}
	}
	what := "check"
	if kind == tracker.KindWorkflowRun {
		what = "workflow"
	}
	if len(list) == 1 {
		return phrase{"ran the " + what + " ", noticeLink(&list[0], list[0].Name), ": " + result(&list[0])}
	}
	var parts []phrase
	others, successes := 0, 0
	for i := range list {
		switch n := &list[i]; {
		case n.Result == "success":
			successes++
		case len(parts) < noticesNamed:
			parts = append(parts, phrase{noticeLink(n, n.Name), " (" + result(n) + ")"})
		default:
			others++
		}
	}
	if others > 0 {
		parts = append(parts, phrase{strconv.Itoa(others) + " more unsuccessful"})
	}
	if successes > 0 {
		parts = append(parts, phrase{strconv.Itoa(successes) + " successful"})
	}
	return phrase{"ran " + wording.Plural(len(list), what) + ": ", join(parts, "and")}
}

// noticeLink links to the page of GitHub that a notice names. Its address is http or https.
func noticeLink(n *tracker.Notice, text string) template.HTML {
	text = template.HTMLEscapeString(text)
	if n.URL == "" {
		return template.HTML(text) //nolint:gosec // escaped
	}
	return template.HTML(`<a href="` + template.HTMLEscapeString(n.URL) + `">` + text + `</a>`) //nolint:gosec // escaped
}
