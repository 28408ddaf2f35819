package match

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Verdict says whether an event fires a subscription, and why, for people to read.
type Verdict struct {
	EventID        string `json:"event_id"`
	EventSeq       int64  `json:"event_seq"`
	SubscriptionID string `json:"subscription_id,omitempty"`
	Fires          bool   `json:"fires"`
	// Summary is one sentence: why it fires, or the first condition that did not hold.
	Summary string `json:"summary"`
	// Conditions has the subscription's conditions, and the rules that apply to all
	// subscriptions (the actor, the edge), in the order of evaluation.
	Conditions []Condition `json:"conditions"`
	// Error is the error if the evaluation failed.
	Error string `json:"error,omitempty"`
}

// Condition is one condition of a verdict.
type Condition struct {
	// Name is the subscription's field ("if.labels_all", "on.to", "when"), or the rule:
	// "edge", "actor", "added", "removed", "snapshot".
	Name   string `json:"name"`
	Wanted string `json:"wanted"`
	Found  string `json:"found"`
	Held   bool   `json:"held"`
	// Short says in a few words why it did not hold: "it has no ship-it". It names columns as
	// Wanted and Found do.
	Short string `json:"short,omitempty"`
	// Lacks has the labels that the card would need. For if.labels_any, one of them is enough.
	Lacks []string `json:"lacks,omitempty"`
	// Extra has the labels that the card has and should not have.
	Extra []string `json:"extra,omitempty"`
	// Has is what the card has: the names of its column, its labels, or its assignees.
	Has []string `json:"has,omitempty"`
	// Operand is set if `when` is false.
	Operand string `json:"operand,omitempty" doc:"the first operand of && in when that is false, or else all of when"`
}

// OfCard reports whether the condition is about the card's state, and not about the event.
func (c Condition) OfCard() bool { return strings.HasPrefix(c.Name, "if.") || c.Name == "when" }

// Unmet returns the conditions that did not hold.
func (v *Verdict) Unmet() []Condition {
	return slices.DeleteFunc(slices.Clone(v.Conditions), func(c Condition) bool { return c.Held })
}

// textMax is the maximum length of Wanted, Found and Short.
const textMax = 500

// Verdict explains Match, condition by condition. The event fires the subscription if
// and only if all conditions held.
func (m *Matcher) Verdict(e *trigger.Event) Verdict { return m.VerdictOn(nil, e) }

// VerdictOn is Verdict with the names of columns for their ids. boards is indexed by id. People and labels get their
// names from Event.Names.
func (m *Matcher) VerdictOn(boards map[string]*tracker.Board, e *trigger.Event) Verdict {
	m = m.WithBoards(boards)
	f := m.Seen(NewFacts(e))
	fires, err := m.fires(f)
	v := Verdict{EventID: e.ID(), EventSeq: e.Seq, SubscriptionID: m.sub.ID, Fires: fires}
	if err != nil {
		v.Error = tracker.Clip(err.Error(), textMax)
	}
	if e.Fires != "" {
		v.add("fires", fires, "an event that fires the trigger "+m.sub.Name(), "one that fires the trigger "+tracker.NameOf(e.Fires)+" alone", "it was meant for "+tracker.NameOf(e.Fires))
		v.Summary = v.summary(true)
		return v
	}
	if m.sub.Feed {
		describeFeed(&v, e)
		v.Summary = v.summary(true)
		return v
	}
	names := verdictNames(e, boards)
	m.describeFilters(&v, f, names)
	if m.sub.Timed() {
		m.describeRetired(&v, f.after.s)
		m.describeFinished(&v, f.after.s)
	}
	m.describeState(&v, f, names)
	m.describeChanged(&v, f, names)
	m.describeWhen(&v, f)
	if !m.onEvent {
		m.describeEdge(&v, f)
	}
	if m.onActivity && !m.heldBeforeActivity(f) {
		v.add("edge", false, "conditions that also held before the activity", "they did not", "the conditions did not hold before it")
	}
	if f.after.s == e.Earlier {
		v.dateToComment()
	}
	v.Summary = v.summary(m.onEvent)
	if v.Fires && m.sub.Type() == ruletype.Timer {
		v.Summary += " The launch is due once they have held for " + m.sub.For + "."
	}
	if v.Fires && m.sub.IdleTimed() {
		v.Summary += " The launch is due once they have held for " + m.sub.Idle + " without activity."
	}
	return v
}

// dateToComment says of the conditions on the card that they are about an earlier state.
func (v *Verdict) dateToComment() {
	for i := range v.Conditions {
		c := &v.Conditions[i]
		if !c.OfCard() {
			continue
		}
		c.Found += ", when the comment was written"
		if !c.Held {
			c.Short += " at the time of the comment"
			c.Operand = "" // its phrase would speak of the card as it is now
		}
	}
}

// add adds a condition. short is only for one that did not hold.
func (v *Verdict) add(name string, held bool, wanted, found, short string) {
	c := Condition{Name: name, Wanted: tracker.Clip(wanted, textMax), Found: tracker.Clip(found, textMax), Held: held}
	if !held {
		c.Short = tracker.Clip(short, textMax)
	}
	v.Conditions = append(v.Conditions, c)
}

func (v *Verdict) summary(onEvent bool) string {
	switch {
	case v.Error != "":
		return "The evaluation failed: " + v.Error + "."
	case v.Fires && onEvent:
		return "It fires: the trigger listens for this event, and all conditions hold after it."
	case v.Fires:
		return "It fires: the conditions became true with this event."
	}
	if unmet := v.Unmet(); len(unmet) > 0 {
		return fmt.Sprintf("It does not fire: wanted %s, found %s.", unmet[0].Wanted, unmet[0].Found)
	}
	return "It does not fire."
}

// describeFilters adds the conditions on the event.
func (m *Matcher) describeFilters(v *Verdict, f *Facts, names display.Names) {
	e, on := f.e, &m.sub.On
	if e.Source == trigger.SourceVoid {
		v.add("snapshot", false, "an event", "an unused sequence number", "nothing happened")
	} else if !m.acceptsCard(e) {
		found, short := "one that does not", cardUnknown
		if e.CardID == "" {
			found, short = "one without a card", "it is not about a card"
		}
		v.add("snapshot", false, "an event that shows the card", found, short)
	}
	m.describeUndo(v, e)
	m.describeMinor(v, e)
	m.describeDormant(v, e)
	m.describeNotPlanned(v, e)
	if len(on.Kinds) > 0 || !m.acceptsKind(e) {
		kinds := make([]string, len(m.Kinds))
		for i, k := range m.Kinds {
			kinds[i] = string(k)
		}
		v.add("on.kinds", m.acceptsKind(e), orNone(eitherOf("", kinds), "a change of the card"), orNone(string(e.Kind), "no kind"), "it was "+kindWord(e.Kind)+", not "+orNone(eitherOf("", kindWords(m.Kinds)), "changed"))
	}
	if on.Command != "" {
		wanted := "/" + tracker.CommandName(on.Command)
		found := "no command"
		if name := f.command().Name; name != "" {
			found = "/" + name
		}
		v.add("on.command", m.acceptsCommand(f), "a comment with the command "+wanted, found, "it has no command "+wanted)
	}
	if on.From != "" {
		m.describeFrom(v, e, names)
	}
	if on.To != "" {
		to := names.Column(m.entered(e))
		wanted := quote(m.asked(names).Column(on.To))
		if m.sub.Timed() {
			v.add("on.to", m.acceptsTo(e), "in the column "+wanted, column(to, "in no column", "in the column "), "it is in "+orNone(to, "no column"))
		} else {
			v.add("on.to", m.acceptsTo(e), "a move to the column "+wanted, column(to, "no move to a column", "to "), moveWords("it went to ", to))
		}
	}
	if on.BoardID != "" {
		found := names.Board()
		if m.acceptsBoard(e) { // the card may have left it
			found = m.asked(names).Board()
		}
		v.add("on.board", m.acceptsBoard(e), "the board "+quote(m.asked(names).Board()), column(found, "no board", "the board "), "it is on the board "+found)
	}
	if len(on.Sources) > 0 {
		sources := make([]string, len(on.Sources))
		for i, s := range on.Sources {
			sources[i] = string(s)
		}
		v.add("on.sources", m.acceptsSource(e), eitherOf("the source ", sources), string(e.Source), "it came from the source "+string(e.Source))
	}
	anyonesNotice := e.Source == trigger.SourceBoard && e.Notice != nil && len(on.Actors) == 0
	anyonesActivity := e.Kind == tracker.KindActivity && len(on.Actors) == 0
	if m.sub.Timed() || anyonesNotice || anyonesActivity { // anyone's change counts
		return
	}
	name, wanted := "actor", "no bot: a bot's changes fire only triggers that name it"
	if m.wantsPerson(e) {
		wanted = "a person: other comments fire only triggers that test the actor, or have a command"
	}
	if len(on.Actors) > 0 {
		actors := make([]string, len(on.Actors))
		for i, a := range on.Actors {
			actors[i] = m.asked(names).Person(a)
			if actors[i] == a {
				actors[i] = tracker.NameOf(a)
			}
		}
		name, wanted = "on.actors", "caused by "+eitherOf("", quoted(actors))
	}
	actor := e.Actor
	shown := tracker.NameOf(actor.ID)
	if named := names.Actor(actor); named != actor {
		shown = named.Name
		actor.ID = shown
	}
	found := orNone(quote(shown), "an unknown actor")
	if e.Actor.Kind != "" {
		found = string(e.Actor.Kind) + " " + found
	}
	v.add(name, m.acceptsActor(f), wanted, found, actorWords(actor)+" did this")
}

// describeState adds the conditions on the card, except `when`.
func (m *Matcher) describeState(v *Verdict, f *Facts, names display.Names) {
	m.describeCards(v, f)
	is, cond := &f.after, &m.sub.If
	known := f.e.After != nil
	add := func(name string, set []string, held bool, wanted, found, short string) *Condition {
		switch {
		case len(set) == 0:
			return &Condition{}
		case known:
			v.add(name, held, wanted, found, short)
		default:
			v.add(name, false, wanted, "unknown: the event does not show the card", cardUnknown)
		}
		return &v.Conditions[len(v.Conditions)-1]
	}
	own := names.Other(is.s.BoardID)
	asked := m.asked(names)
	has := own.Labels(is.s.Labels)
	assigned := own.People(is.s.Assignees)
	labels := list(has, "no labels")
	var lacks, extra, lacksAny []string
	if known && !m.holdsAll(is) {
		lacks = slices.DeleteFunc(slices.Clone(cond.LabelsAll), tracker.InFold(is.s.Labels))
	}
	if known && !m.holdsNone(is) {
		unwanted := tracker.InFold(cond.LabelsNone)
		extra = slices.DeleteFunc(slices.Clone(is.s.Labels), func(l string) bool { return !unwanted(l) })
	}
	if known && !m.holdsAny(is) {
		lacksAny = cond.LabelsAny
	}
	in := own.Column(is.s.ColumnID)
	columns := make([]string, len(cond.Columns))
	for i, id := range cond.Columns {
		columns[i] = asked.Column(id)
	}
	where := ""
	if !m.isOwnBoard(is.s.BoardID) {
		where = " on the board " + own.Board()
	}
	add("if.columns", columns, m.holdsColumns(is), "in the column "+eitherOf("", quoted(columns)), column(in, "in no column", "in the column ")+where, "it is in "+orNone(in, "no column")+where).Has = []string{in}
	all := add("if.labels_all", cond.LabelsAll, m.holdsAll(is), "all of the labels "+list(asked.Labels(cond.LabelsAll), ""), labels, "it has no "+strings.Join(asked.Labels(lacks), " and no "))
	all.Lacks = lacks
	all.Has = has
	add("if.labels_none", cond.LabelsNone, m.holdsNone(is), "none of the labels "+list(asked.Labels(cond.LabelsNone), ""), labels, "it has "+strings.Join(own.Labels(extra), " and ")).Extra = extra
	one := add("if.labels_any", cond.LabelsAny, m.holdsAny(is), "one of the labels "+list(asked.Labels(cond.LabelsAny), ""), labels, "it has no "+eitherOf("", asked.Labels(cond.LabelsAny)))
	one.Lacks = lacksAny
	one.Has = has
	add("if.assignees", cond.Assignees, m.holdsAssignees(is), "assigned to one of "+list(asked.People(cond.Assignees), ""), list(assigned, "nobody assigned"), "it is not assigned to "+eitherOf("", asked.People(cond.Assignees))).Has = assigned
}

func (m *Matcher) describeWhen(v *Verdict, f *Facts) {
	if m.sub.When == "" {
		return
	}
	wanted := m.sub.When + " to be true"
	if !m.acceptsCard(f.e) || f.e.Source == trigger.SourceVoid {
		v.add("when", false, wanted, "unknown: the event does not show the card", cardUnknown)
		return
	}
	if why := m.whyUnknown(f.e, f.after.s); why != "" {
		v.add("when", false, wanted, "false: "+why, why)
		return
	}
	held, err := m.whenHolds(f, &f.after)
	if why := f.e.WhyNoData(); !held && err == nil && f.dataRead && why != "" {
		v.add("when", false, wanted, "an event without a payload: "+why, "the event has no payload: "+why)
		return
	}
	if !held && err == nil && f.readPartOfText() {
		v.add("when", false, wanted, "false: "+dataIsText, "the event's data is a string")
		return
	}
	short := "its condition is not true"
	if err != nil {
		short = whenFailed
	}
	v.add("when", held && err == nil, wanted, truth(held, err), short)
	if !held && err == nil {
		v.Conditions[len(v.Conditions)-1].Operand = m.falseOperand(f)
	}
}

// describeEdge adds the rule that the conditions must not have held before the event.
func (m *Matcher) describeEdge(v *Verdict, f *Facts) {
	const wanted = "conditions that did not all hold before the event"
	switch {
	case f.e.Before == nil:
		v.add("edge", true, wanted, "a new card", "")
		return
	case !m.holds(&f.before):
		v.add("edge", true, wanted, "they did not", "")
		return
	}
	switch was, err := m.whenHolds(f, &f.before); {
	case err != nil:
		v.add("edge", false, wanted, truth(was, err), whenFailed)
	case was:
		v.add("edge", false, wanted, "they all held before", "the conditions were already true")
	default:
		v.add("edge", true, wanted, "they did not", "")
	}
}

func truth(held bool, err error) string {
	switch {
	case err != nil:
		return "an evaluation that failed, " + err.Error()
	case held:
		return "true"
	}
	return "false"
}

const (
	cardUnknown = "the card's state is not known"
	whenFailed  = "its condition can't be evaluated"
)

// kindWord says what happened to a card: "moved".
func kindWord(k tracker.Kind) string {
	if k == tracker.KindActivity {
		return "worked on by a person or a run"
	}
	return strings.Replace(strings.TrimPrefix(string(k), "card."), "labeled", "labelled", 1)
}

func kindWords(kinds []tracker.Kind) []string {
	out := make([]string, len(kinds))
	for i, k := range kinds {
		out[i] = kindWord(k)
	}
	return out
}

func moveWords(how, columnID string) string {
	if columnID == "" {
		return "it was not moved"
	}
	return how + columnID
}

func actorWords(a tracker.Actor) string {
	if a.Kind == tracker.ActorBot {
		return "a bot"
	}
	return orNone(a.ID, "an unknown actor")
}

func quote(s string) string {
	if s == "" {
		return ""
	}
	if !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return r == '"' || !tracker.IsText(r) }) {
		return fmt.Sprintf("%q", s)
	}
	return `"` + s + `"` // %q would escape joiners and wide spaces
}

func quoted(list []string) []string {
	out := make([]string, len(list))
	for i, s := range list {
		out[i] = cmp.Or(quote(s), `""`)
	}
	return out
}

func list(texts []string, none string) string {
	if len(texts) == 0 {
		return none
	}
	return strings.Join(quoted(texts), ", ")
}

func eitherOf(what string, texts []string) string { return what + strings.Join(texts, " or ") }

func orNone(s, none string) string {
	if s == "" {
		return none
	}
	return s
}

func column(id, none, where string) string {
	if id == "" {
		return none
	}
	return where + quote(id)
}
