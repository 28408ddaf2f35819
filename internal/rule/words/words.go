// Package words puts a trigger into words: its sentence, its caption on a board, each of its conditions, and the
// steps that would fire it for a card. The table in clauses.go has the words of each clause.
package words

import (
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Names has what the words need besides the trigger. The zero value calls columns by their ids.
type Names struct {
	// Board is the board whose columns the trigger names.
	Board *tracker.Board
	// Source, if set, replaces Board for names, and adds those of people, labels and the board.
	Source tracker.NameSource
	// OnlyBoard says that the reader sees no other board, so a sentence about cards omits the board.
	OnlyBoard bool
	// Channel says that the trigger's bot is a Slack channel.
	Channel bool
	// Webhook says that the trigger's bot is a member's webhook.
	Webhook bool
	// BotTitle is set if the trigger's bot is an action that an application offers.
	BotTitle string
	// BotName, if set, replaces the name of the bot.
	BotName string
	// Receiver is set if the reader is a member. It then replaces the four fields above.
	Receiver *Receiver
	// Private says that the reader may see the trigger, so a condition can name the values in `when`.
	Private bool
}

// Rule has the words of one trigger.
type Rule struct {
	rule.Rule

	spec     *trigger.SubscriptionSpec
	names    Names
	shown    display.Names
	consumes func(label string) bool
}

// Of returns the words of a trigger.
func Of(s *trigger.SubscriptionSpec, names Names) *Rule {
	source := names.Source
	if source == nil {
		source = display.Boards{s.On.BoardID: names.Board}
	}
	return &Rule{Rule: rule.Of(s), spec: s, names: names, shown: display.On(source, s.On.BoardID), consumes: tracker.InFold(s.Consume)}
}

// Outline lists the clauses with their values as they were written, for the command line: "to ready, with ship-it".
func (r *Rule) Outline() string {
	if r.Type == ruletype.Feed {
		return "a keyed card changes"
	}
	parts := each(r.Clauses, func(c rule.Clause) Phrase {
		return say(clauses[c.Field].outline, plain(strings.Join(c.Values, ", ")))
	})
	if r.Type == ruletype.Digest {
		parts = append(parts, plain("as a digest"))
	}
	return separated(parts, ", ").String()
}

// Condition says what a condition of a verdict requires, such as "the card is in Ready"; "" if it has no words.
// Unless Names.Private is set, the text may be public: it has neither the code of `when` nor a value in it.
func (r *Rule) Condition(name string) string {
	field := rule.Field(name)
	if condition := clauses[field].condition; condition != nil && r.Clauses.Has(field) {
		return condition(r, r.Clauses.Values(field)).String()
	}
	return implicitConditions[name]
}

// implicitConditions are those that the matcher adds to a trigger's own.
var implicitConditions = map[string]string{
	"actor": "a person makes the change",
	"edge":  "the card did not match before",
}
