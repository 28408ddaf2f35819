// Package example has the board, the cards and the stale policy that an empty Upcoming offers, and that the demo plans.
package example

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The names in File.
const (
	Board  = "example"
	Policy = "stale-example"
	// LastTrigger is saved last. If it exists, the whole file was applied.
	LastTrigger = "example-close"
)

// File is the example's triggers.yaml.
const File = `policy: ` + Policy + `
boards:
  - name: ` + Board + `
    columns:
      - {id: reported, name: Reported}
      - {id: closed, name: Closed, terminal: true}
triggers:
  - name: example-warn
    title: Warn after two quiet weeks
    on: {board: ` + Board + `}
    if: {labels_none: [stale, pinned, question]}
    idle: 14d
    do: {add_labels: [stale], comment: Inactive for two weeks. Reply within a week to keep it open.}
  - name: example-warn-questions
    title: Warn questions after three quiet days
    on: {board: ` + Board + `}
    if: {labels_all: [question], labels_none: [stale, pinned]}
    idle: 3d
    do: {add_labels: [stale], comment: Inactive for three days. Reply within a week to keep it open.}
  - name: example-clear
    title: Clear the warning after a reply
    on: {board: ` + Board + `, kinds: [card.activity]}
    if: {labels_all: [stale]}
    do: {remove_labels: [stale]}
  - name: ` + LastTrigger + `
    title: Close a week after the warning
    on: {board: ` + Board + `}
    if: {labels_all: [stale], labels_none: [pinned]}
    idle: 7d
    do: {move: closed}
`

// Card is a card in the board's first column.
type Card struct{ Title, Label, Body string }

// Cards returns the example's cards.
func Cards() []Card {
	return []Card{
		{"How do I export my data?", "question", "A question gets its warning after three days without activity."},
		{"Crash on start", "stale", "This card already has its warning. Write a comment, and the policy removes the label and counts again."},
		{"Dark mode", "idea", "Add the label `pinned`, and this card leaves the plan."},
		{"Wrong total on invoices", "bug", "This card gets its warning after two weeks without activity."},
		{"Roadmap", "pinned", "The policy spares pinned cards. Remove the label, and this card joins the plan."},
	}
}

// MayLaunchOrCreate reports whether the example's cards could make a trigger launch a bot or create a card. boardID is empty
// while the board doesn't exist. Conditions on the card are ignored, because other triggers' actions can meet them.
func MayLaunchOrCreate(s *trigger.SubscriptionSpec, boardID string) bool {
	onlyEditsTheCard := s.Do != nil && s.Do.Create == nil
	if s.Disabled || onlyEditsTheCard {
		return false
	}
	if s.On.BoardID != "" {
		return s.On.BoardID == boardID
	}
	if s.Type().Scheduled() || s.Type() == ruletype.Command || s.On.Cards == trigger.CardsPullRequests {
		return false
	}
	return len(s.On.Kinds) == 0 || slices.ContainsFunc(s.On.Kinds, happensToLocalCards)
}

func happensToLocalCards(k tracker.Kind) bool {
	return k == tracker.KindActivity || slices.Contains(tracker.Kinds(), k)
}
