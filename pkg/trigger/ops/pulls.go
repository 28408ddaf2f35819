package ops

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PullStatus summarizes a pull request of a card.
type PullStatus struct {
	URL         string            `json:"url"`
	Title       string            `json:"title,omitempty"`
	State       tracker.PullState `json:"state"`
	Conflict    bool              `json:"conflict,omitempty" doc:"it can't be merged into its base"`
	ChecksKnown bool              `json:"checks_known,omitempty" doc:"the tracker has reported the checks of the latest commit"`
	NoChecks    bool              `json:"no_checks,omitempty" doc:"that commit has none"`
	Checks      []tracker.Check   `json:"checks,omitempty" doc:"the checks of the latest commit that have failed, were cancelled or have not finished, without their logs"`
	Verdicts    []PullVerdict     `json:"verdicts,omitempty" doc:"each trusted reviewer's latest verdict"`
}

// PullVerdict is a reviewer's approval or request for changes.
type PullVerdict struct {
	By       string `json:"by"`
	Approved bool   `json:"approved" doc:"false for a request for changes"`
	Outdated bool   `json:"outdated,omitempty" doc:"it is about an earlier commit"`
	URL      string `json:"url,omitempty"`
}

// CardPulls returns the card's pull requests that a run reported or a trusted person opened, oldest first.
func CardPulls(ctx context.Context, store trigger.Store, card *tracker.Card) ([]PullStatus, error) {
	pulls, err := links.Links{Store: store}.Pulls(ctx, card)
	if err != nil {
		return nil, fmt.Errorf("read the pull requests of %s: %w", card.Name(), err)
	}
	out := make([]PullStatus, len(pulls))
	for i := range pulls {
		out[i] = pullStatus(&pulls[i])
	}
	return out, nil
}

func pullStatus(pr *tracker.PullRequest) PullStatus {
	f := pr.Feedback
	s := PullStatus{URL: pr.URL, Title: pr.Title, State: pr.State, Conflict: f.Merge == tracker.MergeConflict, ChecksKnown: f.ChecksKnown, NoChecks: f.NoChecks}
	for _, check := range f.Checks {
		check.Log = ""
		s.Checks = append(s.Checks, check)
	}
	for i := range f.Reviews {
		r := &f.Reviews[i]
		if !r.HasVerdict() {
			continue
		}
		v := PullVerdict{By: r.Actor.ID, Approved: r.Kind() == tracker.KindApproved, URL: r.URL}
		v.Outdated = f.Outdates(r)
		s.Verdicts = slices.DeleteFunc(s.Verdicts, func(earlier PullVerdict) bool { return earlier.By == v.By })
		s.Verdicts = append(s.Verdicts, v)
	}
	return s
}
