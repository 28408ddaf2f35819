package engine

import (
	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Programs may build an Evaluator or an EffectWorker themselves, or wrap one of its ports after New. So each finds
// the rest of its store at its first use, and warns if a guard has to do without.

// capabilities is what an Evaluator needs beyond the types of its fields. A field is nil if it is unavailable.
type capabilities struct {
	store  trigger.Store
	tables trigger.Tables
	// cards is Board.Cards, with the tables that tell whether a blocker was not planned.
	cards    tracker.CardReader
	issues   issueReader
	planning planningReader
}

type cardsWithTables struct {
	tracker.CardReader
	trigger.Tables
}

func (v *Evaluator) capabilities() *capabilities {
	root := v.root()
	root.resolveOnce.Do(root.resolve)
	return &root.resolved
}

func (v *Evaluator) resolve() {
	c := &v.resolved
	ports := []any{v.Outbox, v.Config}
	if v.Board != nil {
		c.cards = v.Board.Cards
		ports = append(ports, v.Board.Cards, v.Board.Log)
	}
	ports = append(ports, v.borrowed().finder.Store)
	whole := capability.Behind(ports...)
	c.store = whole.Store
	if c.store == nil {
		capability.Warn(&v.Logger, "trigger.Store behind the evaluator's ports", "the check before closing an issue, rounds, and feedback in launches")
	}
	c.tables = capability.Behind(v.Config, whole.Tables).Tables
	if c.tables == nil {
		capability.Warn(&v.Logger, "trigger.Tables behind the evaluator's ports",
			"status labels as moves, holds for blockers that are not planned, the pace of bulk actions, the state of new links, and create.issue")
	} else {
		c.cards = cardsWithTables{c.cards, c.tables}
	}
	c.issues, _ = v.Outward.(issueReader)
	if v.Outward != nil && c.issues == nil {
		capability.Warn(&v.Logger, "an Outward that reads issues", "the check before closing an issue, and asking a tracker for blockers and for the rest of an edit")
	}
	c.planning, _ = v.Outward.(planningReader)
}

// store returns the store behind the worker's ports, or nil.
func (w *EffectWorker) store() trigger.Store {
	w.wholeOnce.Do(func() {
		w.whole = capability.Behind(w.Outbox, w.Lanes).Store
		if w.whole == nil {
			w.whole = w.Evaluator.capabilities().store
		}
		if w.whole == nil {
			capability.Warn(&w.Logger, "trigger.Store behind the worker's ports", "the pace of bulk work and of bots")
		}
	})
	return w.whole
}
