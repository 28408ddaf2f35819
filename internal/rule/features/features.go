// Package features describes what a tenant has, and so which parts of a rule can take effect. The editor's menus, the
// templates and the warnings ask it.
package features

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Set is what a tenant has, or one of its boards.
type Set struct {
	Connection     bool `json:"connection" doc:"a tracker is connected, so cards can have pull requests, outsiders and locks"`
	DeclaredBoards bool `json:"declared_boards" doc:"an application declares at least one board"`
	NewCards       bool `json:"new_cards" doc:"an action can create a card. False if all boards are declared"`
}

// Of describes a tenant.
func Of(boards []*tracker.Board, hooks []*trigger.Hook) Set {
	isTracker := func(h *trigger.Hook) bool { return h.Provider != trigger.ProviderWebhook }
	isLocal := func(b *tracker.Board) bool { return !b.IsDeclared() }
	declared := slices.ContainsFunc(boards, (*tracker.Board).IsDeclared)
	return Set{
		Connection:     slices.ContainsFunc(hooks, isTracker),
		DeclaredBoards: declared,
		NewCards:       !declared || slices.ContainsFunc(boards, isLocal),
	}
}

// OfDeclaredBoard describes any declared board.
func OfDeclaredBoard() Set { return Set{DeclaredBoards: true} }

// MayConnect reports whether a tracker is connected, or there is a board that could get a connection.
func (s Set) MayConnect() bool { return s.Connection || s.NewCards }

// HasKinds reports whether events of all the kinds can happen.
func (s Set) HasKinds(kinds []tracker.Kind) bool {
	return s.Connection || !slices.ContainsFunc(kinds, fromTracker)
}

func fromTracker(kind tracker.Kind) bool {
	isOfPull := kind == tracker.KindMerged || kind == tracker.KindPushed || slices.Contains(tracker.PullKinds(), kind)
	return isOfPull || slices.Contains(tracker.NoticeKinds(), kind)
}

// trackerPhrases test what only a tracker gives a card, apart from the phrases about a pull request's own card.
var trackerPhrases = []phrasebook.ID{
	phrasebook.OpenPull, phrasebook.FromRun, phrasebook.Locked, phrasebook.Repository, phrasebook.Outsider,
	phrasebook.Milestone, phrasebook.AnyMilestone, phrasebook.Type, phrasebook.AnyType, phrasebook.Priority, phrasebook.AnyPriority,
}

// HasPhrase reports whether cards can differ in what a phrase tests.
func (s Set) HasPhrase(p *phrasebook.Phrase) bool {
	if p.ID == phrasebook.LabelPrefix { // it tests a label's id, and people read its name
		return !s.DeclaredBoards
	}
	return s.Connection || (p.Topic != phrasebook.OwnPullTopic && !slices.Contains(trackerPhrases, p.ID))
}

// Fits reports whether a trigger's events can happen, and its actions are of use.
func (s Set) Fits(spec *trigger.SubscriptionSpec) bool {
	for _, action := range spec.Actions() {
		if (action.Lock != nil && !s.Connection) || (action.Create != nil && !s.NewCards) {
			return false
		}
	}
	hasCards := s.Connection || spec.On.Cards != trigger.CardsPullRequests
	return hasCards && s.HasKinds(spec.On.Kinds)
}
