package editor

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// sentenceCodes mark the faults whose messages need no label.
var sentenceCodes = []string{codeUnfinished, codeUnknownName, codePartOfName, codeMissingPlace, codeBadDue}

// explain says what is wrong with a field. unfinished reports that the visitor only has yet to fill it in.
func (b *Builder) explain(f client.Field) (text string, unfinished bool) {
	s := &b.Spec
	_, badDuration := s.Delay()
	switch name := f.Field; {
	case strings.HasPrefix(name, phraseField), name == AddressField, slices.Contains(sentenceCodes, f.Code):
		return f.Message, f.Code == codeUnfinished || f.Code == codePartOfName
	case name == "on, if":
		return "Choose a column or a label.", true
	case name == "bot" && b.Lacking() != nil:
		return "Add the " + b.Lacking().Noun + ".", true
	case name == "bot" && s.BotID == "" && s.Feed:
		return "Choose a service.", true
	case name == "bot" && s.BotID == "" && b.ByMember:
		return "Choose an action.", true
	case name == "bot" && s.BotID == "":
		return "Choose an action or a bot.", true
	case name == "bot" && b.ByMember && b.lacksBot(s.BotID):
		return "The trigger uses " + b.Called.BotMention(s.BotID) + ". Choose what it does instead.", false
	case name == "bot" && b.ByMember:
		return FieldSentence("do", f.Message), false
	case strings.HasPrefix(name, "args.") && b.isInput(strings.TrimPrefix(name, "args.")):
		i := slices.IndexFunc(b.inputs(), func(in trigger.BotInput) bool { return "args."+in.Name == name })
		return wording.Sentence(inputTitle(b.inputs()[i]) + ": " + f.Message), false
	case name == "do":
		return "Complete the action.", true
	case name == "do."+stepCreate && editable(s.Do).Create.Title == "":
		return "Give the new card a title.", true
	case name == "idle" && s.Idle == "":
		return "Enter the time without activity.", true
	case name == "on.board" && s.On.BoardID == "" && b.ByClock():
		return "Choose a board.", true
	case name == "on.board" && s.On.BoardID == "":
		return "Choose the board that these columns are on.", true
	case name == "on.kinds" && b.Event == EventCustom && len(s.On.Kinds) == 0:
		return "Name the event that the other system sends.", true
	case strings.HasSuffix(name, ".create.board") && f.Code == "":
		return "Choose a board for the new card.", true
	case strings.HasSuffix(name, ".unassign"):
		return "The same person can’t be assigned and unassigned.", false
	case name != "" && name == actionPath.FindString(name):
		return "This never happens, because " + b.Called.BotMention(s.BotID) + " does not report its runs. Empty these fields, or choose another action.", false
	case name == "for" && badDuration == nil:
		return "A duration needs a state that lasts, such as a column or a label. It can’t depend on where the card came from, or on who changed it.", false
	case name == "name": // the page says what it is about
		return FormWords(name, f.Message), false
	}
	return FieldSentence(f.Field, f.Message), false
}

// Note records errors of fields, and returns the next step for the preview. Until the visitor tries to save,
// a field that is not filled in yet is no error.
func (b *Builder) Note(fields []client.Field, saving bool) (hint string) {
	for _, f := range fields {
		f.Field = strings.TrimPrefix(f.Field, "body.")
		text, unfinished := b.explain(f)
		switch {
		case f.Code == codePartOfName && !saving:
			hint = cmp.Or(hint, "Choose a name from the list to see what the trigger would do.")
		case unfinished:
			hint = cmp.Or(hint, strings.TrimSuffix(text, ".")+" to see what the trigger would do.")
		default:
			hint = "Correct the marked field first."
		}
		if saving || !unfinished {
			b.Wrong[f.Field] = cmp.Or(b.Wrong[f.Field], text)
		}
	}
	return hint
}

// Within reports whether a path is that of a field, or of something in it.
func Within(path, field string) bool {
	return path == field || strings.HasPrefix(path, field+"[") || strings.HasPrefix(path, field+".")
}

// Error returns the error of a field, or of something in it.
func (b *Builder) Error(name string) string {
	for _, field := range slices.Sorted(maps.Keys(b.Wrong)) {
		if Within(field, name) {
			return b.Wrong[field]
		}
	}
	return ""
}

// SentenceErrors returns the errors that stand below the sentence: all that have no other place.
func (b *Builder) SentenceErrors() (out []string) {
	placed := []string{"name", "title", "overdue", "then", "on.actors", "outsiders", "on_leave", "order", "max_per_card", "max_per_minute", "when", "rank", "rounds"}
	if b.Shows("args") {
		placed = append(placed, "args")
	}
	if !b.ForInSentence() {
		placed = append(placed, "for")
	}
	for _, field := range slices.Sorted(maps.Keys(b.Wrong)) {
		ofInput := b.isInput(strings.TrimPrefix(field, "args.")) && Within(field, "args")
		if ofInput || !slices.ContainsFunc(placed, func(name string) bool { return Within(field, name) }) {
			out = append(out, b.Wrong[field])
		}
	}
	return out
}

// WarningWords returns warnings as sentences.
func WarningWords(warnings []match.Warning) (out []Advice) {
	for _, w := range warnings {
		if advice := warningAdvice(w); !slices.Contains(out, advice) {
			out = append(out, advice)
		}
	}
	return out
}

func warningAdvice(w match.Warning) Advice {
	return Advice{Text: "“" + FieldLabel(w.Field) + "”: " + FormWords(w.Field, w.Message), Section: warningSection(w.Field)}
}
