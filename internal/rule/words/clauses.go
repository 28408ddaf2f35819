package words

import (
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// form puts the values of a clause into words.
type form func(r *Rule, values []string) Phrase

// entry has the words of a clause for each position that it can take. A new condition on the card needs attribute,
// predicate, condition and steps. A new filter on the event needs aside and condition.
type entry struct {
	// outline is a pattern for the values as they were written. Every clause has one.
	outline string
	// attribute follows "a card" in sentences and captions: "with bug".
	attribute form
	// predicate is the same with a verb: "has bug".
	predicate form
	// aside follows the event of a sentence: ", and mona did it".
	aside form
	// delay follows the subject of a caption: "after 3d".
	delay form
	// condition stands alone, and may be public: "the card has the label bug".
	condition form
	// steps returns the alternative ways to meet the clause.
	steps func(r *Rule, values []string, unmet match.Condition) []Plan
}

// clauses has an entry for each field. The fields that decide a trigger's type or the card's place also decide the
// shape of its sentence: see cause, events and place.
var clauses = map[rule.Field]entry{
	rule.Kinds: {
		outline:   "{}",
		condition: func(r *Rule, _ []string) Phrase { return plain(happens(r.spec.On.Kinds)) },
		steps:     commentIfAwaited,
	},
	rule.Command: {
		outline:   "comment /{}",
		condition: listing("a comment has the command {}", (*Rule).command, "or"),
		steps:     anyOne(Comment),
	},
	rule.Schedule: {outline: "{}"}, // see scheduleWords
	rule.Zone:     {outline: "{}"}, // see scheduleWords and dueZone
	rule.From: {
		outline:   "from {}",
		attribute: listing("from {}", (*Rule).column, "or"),
		condition: listing("the card leaves {}", (*Rule).column, "or"),
		steps:     passThrough,
	},
	rule.To: {
		outline:   "to {}",
		condition: listing("the card enters {}", (*Rule).column, "or"),
		steps:     anyOne(Move),
	},
	rule.Columns: {
		outline:   "in {}",
		condition: repeating("the card is in {}", (*Rule).column, " or "),
		steps:     moveUnlessTargeted,
	},
	rule.Board: {
		outline:   "on {}",
		condition: listing("the card is on the board {}", (*Rule).board, "or"),
	},
	rule.Cards: { // see Noun
		outline:   "cards: {}",
		condition: func(r *Rule, _ []string) Phrase { return say("the card is {}", r.aCard()) },
	},
	rule.LabelsAll: {
		outline:   "with {}",
		attribute: listing("with {}", (*Rule).label, "and"),
		predicate: listing("has {}", (*Rule).label, "and"),
		condition: repeating("the card has {}", (*Rule).theLabel, " and "),
		steps:     func(_ *Rule, _ []string, unmet match.Condition) []Plan { return []Plan{{{AddLabels, unmet.Lacks}}} },
	},
	rule.LabelsAny: {
		outline:   "with one of {}",
		attribute: listing("with {}", (*Rule).label, "or"),
		predicate: listing("has {}", (*Rule).label, "or"),
		condition: func(r *Rule, ids []string) Phrase {
			return say("the card has "+display.LabelNoun(r.shown.Label(ids[0]))+"{}", separated(each(ids, r.label), " or "))
		},
		steps: anyOne(AddLabels),
	},
	rule.LabelsNone: {
		outline:   "without {}",
		attribute: listing("without {}", (*Rule).label, "or"),
		predicate: listing("does not have {}", (*Rule).label, "or"),
		condition: repeating("the card has no label {}", (*Rule).label, " or "),
		steps:     func(_ *Rule, _ []string, unmet match.Condition) []Plan { return []Plan{{{RemoveLabels, unmet.Extra}}} },
	},
	rule.Assignees: {
		outline:   "assigned to {}",
		attribute: listing("assigned to {}", (*Rule).person, "or"),
		predicate: listing("is assigned to {}", (*Rule).person, "or"),
		condition: repeating("the card is assigned to {}", (*Rule).actor, " or "),
		steps:     anyOne(Assign),
	},
	rule.When: {
		outline:   "when {}",
		predicate: listing("{}", (*Rule).expression, "and"),
		condition: (*Rule).whenCondition,
	},
	rule.Actors: {
		outline:   "by {}",
		aside:     listing(", and {} did it", (*Rule).person, "or"),
		condition: repeating("{} makes the change", (*Rule).actor, " or "),
	},
	rule.Sources: {
		outline:   "source {}",
		aside:     listing(", and the event’s source is {}", (*Rule).resource, "or"),
		condition: listing("the event’s source is {}", (*Rule).resource, "or"),
	},
	rule.For: {
		outline: "for {}",
		delay:   func(_ *Rule, span []string) Phrase { return plain("after " + span[0]) },
	},
	rule.Idle: {
		outline: "idle for {}",
		delay:   func(_ *Rule, span []string) Phrase { return plain("after " + span[0] + " without activity") },
	},
}

// listing returns a form that lists the values with commas, and a conjunction before the last.
func listing(pattern string, value func(*Rule, string) Phrase, conjunction string) form {
	return func(r *Rule, values []string) Phrase {
		return say(pattern, join(each(values, func(v string) Phrase { return value(r, v) }), conjunction))
	}
}

// repeating returns a form without commas, for texts in which commas separate the conditions.
func repeating(pattern string, value func(*Rule, string) Phrase, separator string) form {
	return func(r *Rule, values []string) Phrase {
		return say(pattern, separated(each(values, func(v string) Phrase { return value(r, v) }), separator))
	}
}

// The positions that inPosition selects.
func asAttribute(e entry) form { return e.attribute }
func asPredicate(e entry) form { return e.predicate }
func asAside(e entry) form     { return e.aside }
func asDelay(e entry) form     { return e.delay }

// inPosition returns the words of the clauses that can take a position, and the other clauses.
func (r *Rule) inPosition(cs rule.Clauses, position func(entry) form) (said []Phrase, rest rule.Clauses) {
	for _, c := range cs {
		if words := position(clauses[c.Field]); words != nil {
			said = append(said, words(r, c.Values))
		} else {
			rest = append(rest, c)
		}
	}
	return said, rest
}

func (r *Rule) column(id string) Phrase  { return strong(r.shown.Column(id)) }
func (r *Rule) board(id string) Phrase   { return strong(r.shown.Other(id).Board()) }
func (*Rule) resource(id string) Phrase  { return strong(tracker.NameOf(id)) }
func (*Rule) command(name string) Phrase { return code("/" + tracker.CommandName(name)) }

func (r *Rule) person(login string) Phrase {
	return strong(strings.TrimPrefix(r.shown.Person(login), "bot:"))
}

// actor is person for a text that tells bots from people.
func (r *Rule) actor(id string) Phrase {
	if name := r.shown.Person(id); name != id {
		return strong(name)
	}
	return r.resource(id)
}

func (r *Rule) label(id string) Phrase {
	if r.consumes(id) {
		return Phrase{{ConsumedLabel, r.shown.GroupedLabel(id)}}
	}
	return Phrase{{Label, r.shown.GroupedLabel(id)}}
}

func (r *Rule) theLabel(id string) Phrase { return r.theLabels([]string{id}) }

// theLabels lists labels after their noun: "the labels bug and docs".
func (r *Rule) theLabels(ids []string) Phrase {
	return say(display.LabelNoun(r.shown.Labels(ids)...)+"{}", join(each(ids, r.label), "and"))
}
