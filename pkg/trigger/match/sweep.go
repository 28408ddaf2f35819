package match

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types/ref"

	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A sweep takes a subscription as a description of cards: on.board, on.to, the conditions, and idle as a comparison
// with the card's latest activity. The methods in this file need WithBoards.

// SweepEvent returns a sweep's event for a card, with the person who counts as its cause (W15, outsiders).
func (m *Matcher) SweepEvent(sweep *trigger.Sweep, card *tracker.Card) trigger.Event {
	e := sweep.Event(m.sub, card)
	if m.needsBody() {
		e.Body = card.BodyForEvent()
	}
	e.Account = card.SetterOf(func(s tracker.Setting) bool { return m.WithFiles(card).Requires(&e, s) })
	return e
}

// MayHold reports whether the conditions other than `when` hold for a card, which may come from a list.
func (m *Matcher) MayHold(card *tracker.Card) bool {
	s := card.Snapshot()
	if m.sub.Feed {
		return card.AppKey != "" // also if it is finished
	}
	return m.mayHold(s)
}

func (m *Matcher) mayHold(s *tracker.Snapshot) bool {
	if m.hidesDormant(s) || m.onRetiredBoard(s) {
		return false
	}
	return m.inPlace(s) && !m.Finished(s) && m.holds(&cardFacts{s: s})
}

// Selects reports whether a sweep's event fires the subscription for the card as it is now.
func (m *Matcher) Selects(e *trigger.Event, card *tracker.Card) (bool, error) {
	if retired.Is(card) || m.ledTo(card) {
		return false, nil
	}
	if !m.MayHold(card) || !m.inImpliedState(card) || !m.isQuiet(card, e.At) {
		return false, nil
	}
	holds, _, err := m.StillHolds(&trigger.Effect{Event: *e}, card)
	return holds, err
}

// Selected is Selects for the card as it was at the sweep. It omits what a snapshot doesn't show, such as activity.
func (m *Matcher) Selected(e *trigger.Event, then *tracker.Snapshot) (bool, error) {
	if !m.mayHold(then) {
		return false, nil
	}
	return m.HoldsFor(e, then)
}

// ledTo reports whether a sweep skips a card because the sweep's own launch has led to the card's creation. Otherwise
// each sweep could double the cards.
func (m *Matcher) ledTo(card *tracker.Card) bool {
	return m.sub.Type() == ruletype.Sweep && card.OriginCause().Has(m.sub.ID, card.ID)
}

// SweepVerdict explains Selects for a SweepEvent of the card, condition by condition.
func (m *Matcher) SweepVerdict(e *trigger.Event, card *tracker.Card) Verdict {
	fires, err := m.Selects(e, card)
	v := Verdict{SubscriptionID: m.sub.ID, Fires: fires}
	if err != nil {
		v.Error = tracker.Clip(err.Error(), textMax)
	}
	on := &m.sub.On
	names := verdictNames(e, m.boards).Other(card.BoardID)
	board := names.Board()
	v.add("on.board", m.acceptsBoard(e), "the board "+quote(m.asked(names).Board()), "the board "+quote(board), "it is on the board "+board)
	if on.To != "" {
		in := names.Column(card.ColumnID)
		v.add("on.to", on.To == card.ColumnID, "in the column "+quote(m.asked(names).Column(on.To)), "in the column "+quote(in), "it is in "+in)
	}
	if retired.Is(card) {
		v.add("repository", false, "an active repository", "an archived or deleted one", "its repository is archived or deleted")
	}
	if m.ledTo(card) {
		v.add("cause", false, "a card that this trigger has not led to", "one that it has", "this trigger has led to its creation, and no person has moved it since")
	}
	f := NewFacts(e)
	m.describeDormant(&v, e)
	m.describeRetired(&v, e.After)
	m.describeFinished(&v, e.After)
	m.describeState(&v, f, names)
	m.WithFiles(card).describeWhen(&v, f)
	if idle := m.sub.Idle; idle != "" {
		active := "activity at " + m.quietSince(card).UTC().Format(time.RFC3339)
		v.add("idle", m.isQuiet(card, e.At), "no activity for "+idle, active, "it has had activity within "+idle+" of that time")
	}
	v.Summary = v.summary(true)
	return v
}

// EventField returns the first field for which the subscription needs the details of an event, so that it can't be
// applied to all cards; "" if there is none.
func (m *Matcher) EventField() string {
	on := &m.sub.On
	changesState := func(k tracker.Kind) bool {
		return k == tracker.KindEdited || k == tracker.KindPushed || slices.Contains(stateKinds, k)
	}
	switch {
	case m.sub.Sweeps():
		return ""
	case m.sub.Type() == ruletype.Command:
		return "on.command"
	case on.From != "":
		return "on.from"
	case len(on.Actors) > 0:
		return "on.actors"
	case len(on.Kinds) > 0 && !slices.ContainsFunc(on.Kinds, changesState):
		return "on.kinds"
	case m.when != nil && m.when.details:
		return "when"
	}
	return m.textReading(func(x *expression) bool { return x.details })
}

// textReading returns the first arg, var or text of an action that has such an expression; "" if there is none.
func (m *Matcher) textReading(reads func(*expression) bool) string {
	has := func(t template) bool {
		return slices.ContainsFunc(t, func(p templatePart) bool { return p.x != nil && reads(p.x) })
	}
	args, _ := m.args() // Faults reports what does not compile
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if has(args[name]) {
			return FieldPath("args", name)
		}
	}
	vars, _ := m.vars()
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		if has(vars[name]) {
			return FieldPath("vars", name)
		}
	}
	texts, _ := m.actions()
	for path, action := range m.sub.Actions() {
		for field, text := range action.Texts() {
			if has(texts[*text]) {
				return path + "." + field
			}
		}
	}
	return ""
}

// isEventDetail reports whether a part of an expression reads the actor, or a field that a sweep's event lacks.
func isEventDetail(e ast.Expr) bool {
	if e.Kind() != ast.SelectKind {
		return false
	}
	object := e.AsSelect().Operand().AsIdent()
	return object == "actor" || (object == "event" && !slices.Contains([]string{"at", "card"}, e.AsSelect().FieldName()))
}

// cards returns the cards of a digest as JSON data, which a request template can insert whole.
func (l *Launch) cards() ref.Val {
	data, _ := json.Marshal(append([]trigger.DigestCard{}, l.Digest.Cards...)) //nolint:errchkjson // only strings
	return parseData(data)
}

// checkDigest rejects a digest with fields that are about one card.
func (f *faults) checkDigest(s *trigger.Subscription) {
	const cardless = "can't be combined with digest, whose launch is about no single card"
	switch {
	case !s.Digest:
	case !s.Sweeps():
		f.add("digest", "requires on.schedule and on.board")
	case s.Do != nil:
		f.add("digest", "needs a Slack or HTTP bot, and can't be combined with do")
	case len(s.Consume) > 0:
		f.add("consume", cardless)
	case ExpressionBytes(s) <= expressionsMaxBytes:
		if field := Stored(s).textReading(func(x *expression) bool { return x.card }); field != "" {
			f.add(field, "reads card, which "+cardless)
		}
	}
}
