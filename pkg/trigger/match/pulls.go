package match

import (
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	pullRequest = "PullRequest"
	// conditionPull is a pull request with the paths that it changes.
	conditionPull = "ConditionPullRequest"
)

var pullFields = map[string]*types.FieldType{
	"draft":     boolField(func(c *cardFacts) bool { return c.s.PullRequest.Draft }),
	"merged":    boolField(func(c *cardFacts) bool { return c.s.PullRequest.Merged }),
	"base":      textField(func(c *cardFacts) string { return c.s.PullRequest.Base }),
	"head":      textField(func(c *cardFacts) string { return c.s.PullRequest.Head }),
	"additions": intField(func(c *cardFacts) int64 { return c.s.PullRequest.Additions }),
	"deletions": intField(func(c *cardFacts) int64 { return c.s.PullRequest.Deletions }),
}

var conditionPullFields = map[string]*types.FieldType{ // and pullFields
	"files": {Type: cel.ListType(cel.StringType), GetFrom: conditionFiles, IsSet: hasConditionFiles},
}

// pullField returns card.pull_request. Its value is the card itself, under another type.
func pullField(typeName string) *types.FieldType {
	isSet := func(c *cardFacts) bool { return c.s.External.IsPullRequest() }
	return field(types.NewObjectType(typeName), func(c *cardFacts) any { return c }, isSet)
}

// notePullField records the selection of a field of a pull request.
func (x *expression) notePullField(object *types.Type, name string) {
	if object.TypeName() == pullRequest || object.TypeName() == conditionPull {
		x.pull = true
		x.files = x.files || name == "files"
		x.metered = true
	}
}

// whyUnknown says which values `when` needs that the card lacks; "" if there are none. Such a card never matches,
// because a negated condition would take the missing values for empty ones.
func (m *Matcher) whyUnknown(e *trigger.Event, s *tracker.Snapshot) string {
	switch {
	case m.when == nil:
	case m.when.pull && s.External.IsPullRequest() && !s.PullRequest.Known():
		return "its pull request has not been read yet"
	case m.when.files && !hasFiles(m.filesOf(e)):
		return "it has no changed files, or they have not been read yet"
	}
	return ""
}

func (m *Matcher) holdsCards(s *tracker.Snapshot) bool { return m.cards.Sees(s.External) }

// acceptsOwnPull accepts the reviews, the close and the merge on a pull request's own card only if the subscription
// asks for pull requests. Other subscriptions were written for the card that links the pull request.
func (m *Matcher) acceptsOwnPull(e *trigger.Event) bool {
	if !e.OwnPull || m.sub.On.Cards.NamesPulls() {
		return true
	}
	alsoOfLinks := e.Kind != tracker.KindPushed && e.Kind != tracker.KindActivity
	return !alsoOfLinks || !slices.Contains(m.Kinds, e.Kind)
}

// noticeChangesPull reports whether the event of a push or a merge has also changed known fields of its card.
func noticeChangesPull(e *trigger.Event) bool {
	if e.Notice == nil || e.Before == nil || e.After == nil {
		return false
	}
	return e.Before.PullRequest.Known() && e.Before.PullRequest != e.After.PullRequest
}

// isAboutLinkedPull reports whether the event is about a pull request other than its card.
func isAboutLinkedPull(e *trigger.Event) bool {
	return e.Notice != nil && e.Notice.PullRequest != "" && !e.OwnPull
}

// describeCards adds on.cards, if that excludes any card or the event.
func (m *Matcher) describeCards(v *Verdict, f *Facts) {
	found := "an issue"
	if f.after.s.External.IsPullRequest() {
		found = "a pull request"
	}
	switch {
	case m.sub.On.Cards == trigger.CardsIssues:
		v.add("on.cards", m.holdsCards(f.after.s), "an issue", found, "it is a pull request")
	case !m.holdsCards(f.after.s) && m.sub.On.Cards == "":
		v.add("on.cards", false, "an issue, because on.cards is not set", found, "it is a pull request")
	case m.sub.On.Cards == trigger.CardsPullRequests:
		v.add("on.cards", m.holdsCards(f.after.s), "a pull request", found, "it is no pull request")
	case !m.acceptsOwnPull(f.e):
		v.add("on.cards", false, "the event of a linked pull request, because on.cards is not set", "one on the pull request's own card",
			"the trigger does not ask for pull requests")
	}
}

func (f *faults) checkCards(s *trigger.Subscription) {
	switch cards := s.On.Cards; {
	case cards == "":
	case cards != trigger.CardsIssues && !cards.NamesPulls():
		f.add("on.cards", "must be %s, %s or %s", trigger.CardsIssues, trigger.CardsPullRequests, trigger.CardsAll)
	case s.Type() == ruletype.Schedule:
		f.add("on.cards", "can't be combined with on.schedule without on.board, which has no card")
	case s.Alerts():
		f.add("on.cards", "can't be combined with the events of problems, which have no card")
	case cards == trigger.CardsIssues && slices.Contains(s.On.Kinds, tracker.KindPushed):
		f.add("on.cards", "must be %s or %s, because only a pull request's own card gets %s", trigger.CardsPullRequests, trigger.CardsAll, tracker.KindPushed)
	}
}
