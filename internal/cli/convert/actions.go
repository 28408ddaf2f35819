package convert

import (
	"slices"
	"strings"
)

// action describes an action that is translated.
type action struct {
	name string
	// newest is the latest release whose source the translation follows.
	newest version
	// needless lists the inputs that have no meaning for triggers.
	needless []string
	inputs   []inputSet
}

// inputSet has inputs that the same releases accept, with the same default.
type inputSet struct {
	// names are separated by spaces. A * stands for both "issue" and "pr".
	names string
	// until is the first release without the inputs, or zero.
	since, until version
	fallback     string
}

var staleAction = &action{
	name:     "actions/stale",
	newest:   version{10, 3, 0},
	needless: []string{"repo-token", "ascending", "sort-by", "enable-statistics"},
	inputs: []inputSet{
		{names: "stale-*-message"},
		{names: "operations-per-run", fallback: "30"},
		{names: "days-before-stale", fallback: "60"},
		{names: "days-before-close", fallback: "7"},
		{names: "stale-*-label", fallback: "Stale"},
		{names: "exempt-*-label", since: version{1, 1}, until: version{2}},
		{names: "exempt-*-labels only-labels debug-only", since: version{2}},
		{names: "remove-stale-when-updated", since: version{3}},
		{names: "close-*-message", since: version{3, 0, 8}},
		{names: "skip-stale-*-message", since: version{3, 0, 9}, until: version{4}},
		{names: "close-*-label", since: version{3, 0, 11}},
		{names: "days-before-*-stale days-before-*-close exempt-milestones exempt-*-milestones delete-branch start-date", since: version{3, 0, 15}},
		{names: "exempt-all-milestones exempt-all-*-milestones", since: version{3, 0, 17}},
		{names: "any-of-labels only-*-labels exempt-assignees exempt-*-assignees exempt-all-assignees exempt-all-*-assignees", since: version{3, 0, 18}},
		{names: "any-of-*-labels", since: version{3, 0, 19}},
		{names: "remove-*-stale-when-updated", since: version{3, 0, 19}, until: version{4}, fallback: "true"},
		{names: "remove-*-stale-when-updated labels-to-add-when-unstale labels-to-remove-when-unstale", since: version{4}},
		{names: "exempt-draft-pr ignore-updates ignore-*-updates", since: version{4, 1}},
		{names: "close-issue-reason", since: version{5, 1}, until: version{6}},
		{names: "include-only-assigned", since: version{5, 2}},
		{names: "close-issue-reason", since: version{6}, fallback: "not_planned"},
		{names: "labels-to-remove-when-stale", since: version{8}},
		{names: "only-issue-types", since: version{10, 1}},
	},
}

var labelerAction = &action{
	name:     "actions/labeler",
	newest:   version{7, 0, 0},
	needless: []string{"repo-token"},
	inputs: []inputSet{
		{names: "configuration-path", fallback: ".github/labeler.yml"},
		{names: "sync-labels", since: version{2, 2}, fallback: "false"},
		{names: "dot", since: version{4, 1}, until: version{5}, fallback: "false"},
		{names: "pr-number", since: version{4, 3}},
		{names: "dot", since: version{5}, fallback: "true"},
	},
}

// lockInputs are the inputs that exist for discussions, too.
const lockInputs = "include-any-*-labels include-all-*-labels exclude-any-*-labels add-*-labels remove-*-labels *-comment " +
	"exclude-*-created-before exclude-*-created-after exclude-*-created-between " +
	"exclude-*-closed-before exclude-*-closed-after exclude-*-closed-between"

var discussionInputs = strings.ReplaceAll("*-inactive-days "+lockInputs, "*", "discussion")

var lockAction = &action{
	name:     "dessant/lock-threads",
	newest:   version{6, 0, 2},
	needless: []string{"github-token", "log-output"},
	inputs: []inputSet{
		{names: "process-only"},
		{names: "*-lock-reason", fallback: "resolved"},
		{names: "*-lock-inactive-days", until: version{3}, fallback: "365"},
		{names: "*-exclude-created-before *-exclude-labels *-lock-labels *-lock-comment", until: version{3}},
		{names: "*-inactive-days", since: version{3}, fallback: "365"},
		{names: lockInputs, since: version{3}},
		{names: discussionInputs, since: version{5}},
	},
}

var actions = []*action{staleAction, labelerAction, lockAction}

func (s inputSet) all() []string {
	return strings.Fields(issues.input(s.names) + " " + pulls.input(s.names))
}

// defaults returns the inputs of a release, with their defaults.
func (a *action) defaults(v version) map[string]string {
	values := make(map[string]string)
	for _, set := range a.inputs {
		removed := set.until != version{} && !v.before(set.until)
		if removed || v.before(set.since) {
			continue
		}
		for _, name := range set.all() {
			values[name] = set.fallback
		}
	}
	return values
}

// everHad reports whether any release has an input.
func (a *action) everHad(name string) bool {
	return slices.ContainsFunc(a.inputs, func(set inputSet) bool { return slices.Contains(set.all(), name) })
}
