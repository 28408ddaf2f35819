package trigger

import (
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
)

const (
	// featureActivity is the kind card.activity.
	featureActivity = "activity"
	// featureTrusted is actor.trusted.
	featureTrusted = "actor_trusted"
	// featureMentions is @${card.assignees}.
	featureMentions = "mentions"
	// featureCreateDue is create.due.
	featureCreateDue = "create_due"
)

func (s *SubscriptionSpec) mentionsAssignees() bool {
	texts := slices.AppendSeq(slices.Collect(maps.Values(s.Args)), maps.Values(s.Vars))
	for _, action := range s.Actions() {
		for _, text := range action.Texts() {
			texts = append(texts, *text)
		}
	}
	return slices.ContainsFunc(texts, exprtext.MentionsAssignees)
}

func (s *SubscriptionSpec) createsWithDue() bool {
	for _, a := range s.Actions() {
		if a.Create != nil && a.Create.Due != "" {
			return true
		}
	}
	return false
}
