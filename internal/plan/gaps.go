package plan

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// GapReason says what is missing.
type GapReason string

// The reasons for which a plan or a forecast is incomplete.
const (
	GapIssues     GapReason = "issues"
	GapPulls      GapReason = "pull_requests"
	GapClosed     GapReason = "closed_items"
	GapPullFields GapReason = "pull_request_fields"
	GapFiles      GapReason = "files"
	GapPlanning   GapReason = "issue_fields"
	GapEvents     GapReason = "events"
)

// Gap is data that a trigger reads, and that triggerd does not have yet.
type Gap struct {
	Reason     GapReason `json:"reason" doc:"a code for what is missing"`
	Connection string    `json:"connection,omitempty" doc:"the connection whose import has not ended"`
	Cards      int       `json:"cards,omitempty" doc:"how many cards lack the fields"`
	Text       string    `json:"text"`
}

// Gaps has each reason once for each connection.
type Gaps []Gap

// Add adds a gap, or adds cards to the existing one.
func (all *Gaps) Add(reason GapReason, connection string, cards int) {
	at := slices.IndexFunc(*all, func(g Gap) bool { return g.Reason == reason && g.Connection == connection })
	if at < 0 {
		at = len(*all)
		*all = append(*all, Gap{Reason: reason, Connection: connection})
	}
	gap := &(*all)[at]
	gap.Cards += cards
	gap.Text = gap.words()
}

// Lines returns a line for each gap.
func (all *Gaps) Lines() (lines []string) {
	for _, gap := range *all {
		lines = append(lines, "incomplete: "+gap.Text)
	}
	return lines
}

func (g *Gap) words() string {
	notImported := " of connection " + g.Connection + " are not imported yet. Triggers can act on them too"
	switch g.Reason {
	case GapIssues:
		return "issues" + notImported
	case GapPulls:
		return "pull requests" + notImported
	case GapClosed:
		return "closed items" + notImported
	case GapPullFields:
		return "the draft state, branches and size of " + wording.Plural(g.Cards, "pull request") + " are not known yet. A poll reads those of open pull requests"
	case GapFiles:
		return "the changed paths of " + wording.Plural(g.Cards, "pull request") + " are not known yet. Polls read them for an enabled schedule, and before a run for all cards"
	case GapPlanning:
		return "the milestone, type, priority and age of " + wording.Plural(g.Cards, "card") + " are not known yet. triggerd reads them before it acts"
	case GapEvents:
		return "more than " + wording.Grouped(unmatchedMax) + " events are not matched yet. Retry when the server has caught up"
	}
	return "data is missing: " + string(g.Reason) // a newer server has sent it
}

// Needs says which fields a trigger reads that a card can lack.
type Needs struct{ files, pull, planning bool }

// NeedsOf returns the needs of a trigger's expressions.
func NeedsOf(s *trigger.Subscription) Needs {
	needs := Needs{files: s.ReadsFiles()}
	for _, source := range s.Expressions() {
		needs.pull = needs.pull || exprtext.ReadsAny(source, exprtext.PullPaths...)
		needs.planning = needs.planning || exprtext.ReadsAny(source, exprtext.PlanningPaths...)
	}
	return needs
}

// ReadsPulls reports whether the trigger reads a field of a pull request.
func (n Needs) ReadsPulls() bool { return n.pull }

// Lacking returns what the trigger reads and a whole card lacks, or "".
func (n Needs) Lacking(card *tracker.Card) GapReason {
	isPull := card.External.IsPullRequest()
	switch {
	case n.files && isPull && card.Files == nil:
		return GapFiles
	case n.pull && isPull && !card.PullRequest.Known():
		return GapPullFields
	case n.planning && card.LacksPlanning():
		return GapPlanning
	}
	return ""
}
