package match

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"cel.dev/cel-go/cel"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var envOfActions = exprEnv(map[string]*cel.Type{"card": launchedCardType, "event": eventType, "actor": launchedActorType, "run": runType})

// actionTextMax limits a text of an action before it is clipped. The expressions of a comment
// stay below it.
const actionTextMax = 1 << 20

const needsCard = "needs a card, and this trigger has none: it can only create one"

// HasExpression reports whether a text is a template.
func HasExpression(text string) bool { return strings.Contains(text, "${") }

// compileActions compiles the texts of a subscription's actions that have expressions, by text. It
// returns all errors.
func compileActions(s *trigger.Subscription) (map[string]template, []tracker.FieldError) {
	var found faults
	count := 0
	out := make(map[string]template)
	for path, a := range s.Actions() {
		for field, text := range a.Texts() {
			switch {
			case len(*text) > argMaxBytes:
				found.add(path+"."+field, "must have at most %d bytes", argMaxBytes)
			case strings.TrimSpace(*text) == "":
				found.add(path+"."+field, "must not be empty")
			case HasExpression(*text):
				t, err := compileActionText(envInZone(envOfActions, s.On.Zone, *text), field, *text, &count)
				if err != nil {
					found.add(path+"."+field, "%s", err.Error())
				}
				out[*text] = t
			}
		}
	}
	return out, found
}

// MissingBot returns the error of a subscription that has neither a bot nor `do`; otherwise nil.
func MissingBot(s *trigger.SubscriptionSpec) *tracker.FieldError {
	if s.BotID != "" || s.Do != nil {
		return nil
	}
	return &tracker.FieldError{Field: "bot", Want: "is required, unless the trigger has do"}
}

// checkActions checks `do` and `then`, except their texts and what they refer to.
func (f *faults) checkActions(s *trigger.Subscription) {
	if fault := MissingBot(&s.SubscriptionSpec); fault != nil {
		*f = append(*f, *fault)
	}
	do := s.Do != nil
	for _, c := range []struct {
		field string
		wrong bool
		want  string
	}{
		{"do", do && s.BotID != "", "can't be combined with bot: to act when the bot starts, use then.started"},
		{"then", !s.Then.IsZero() && s.BotID == "", "needs a bot, whose runs it follows"},
		{"then", !s.Then.IsZero() && s.Mode == trigger.ModePromote, "can't be combined with mode promote, which starts no run"},
		{"mode", do && s.Mode == trigger.ModePromote, "promote needs a bot, and can't be combined with do"},
		{"args", do && len(s.Args) > 0, "are sent to a bot, and can't be combined with do"},
		{"vars", do && len(s.Vars) > 0, "are sent to a bot, and can't be combined with do"},
	} {
		if c.wrong {
			f.add(c.field, "%s", c.want)
		}
	}
	cardless := s.ScheduledOnce() || slices.Equal(KindsOf(s), []tracker.Kind{trigger.KindBotPaused})
	deleted := slices.Equal(KindsOf(s), []tracker.Kind{tracker.KindDeleted})
	for path, a := range s.Actions() {
		if !a.EditsCard() && a.Create == nil && a.LockReason == "" {
			f.add(path, "is empty: give move, add_labels, remove_labels, assign, unassign, comment, due, lock or create")
		}
		f.checkLock(path, a, cardless || deleted)
		for field, text := range a.Texts() {
			switch {
			case (cardless || deleted) && !strings.HasPrefix(field, "create."):
				f.add(path+"."+field, needsCard)
			case strings.HasSuffix(field, "]") && len(*text) > tracker.LabelMaxBytes:
				f.add(path+"."+field, "must have at most %d bytes", tracker.LabelMaxBytes)
			}
		}
		if slices.ContainsFunc(a.AddLabels, tracker.InFold(a.RemoveLabels)) {
			f.add(path+".remove_labels", "has a label that add_labels adds")
		}
		if slices.ContainsFunc(a.Assign, tracker.InFold(a.Unassign)) {
			f.add(path+".unassign", "has a person that assign assigns")
		}
		if a.Create != nil && a.Create.Title == "" {
			f.add(path+".create.title", "is required")
		}
	}
}

// Action returns a copy of one of the subscription's actions with its expressions evaluated. card is
// the event's card as it is now, or nil. run is nil unless the action is one of `then`. Values are
// inserted as text, without escape sequences. Long texts are clipped, titles and list entries become one
// line, and entries that turn out empty are left out. An error names the field; it is permanent.
func (m *Matcher) Action(a *trigger.CardAction, e *trigger.Event, card *tracker.Card, run *trigger.RunFacts) (*trigger.CardAction, error) {
	return m.action(a, e, card, run, "create.body") // only triggerd shows a card that an action has created
}

// ShownComment returns the comment of Action with its display names escaped, as the web UI shows it. An application gets
// the names as it has declared them. The result is empty if the comment can't be evaluated.
func (m *Matcher) ShownComment(a *trigger.CardAction, e *trigger.Event, card *tracker.Card, run *trigger.RunFacts) string {
	shown, err := m.action(&trigger.CardAction{Comment: a.Comment}, e, card, run, "comment")
	if err != nil {
		return ""
	}
	return shown.Comment
}

// action is Action. It escapes the display names in one field.
func (m *Matcher) action(a *trigger.CardAction, e *trigger.Event, card *tracker.Card, run *trigger.RunFacts, escaped string) (*trigger.CardAction, error) {
	templates, err := m.actions()
	if err != nil {
		return nil, err
	}
	f := actionFacts(e, card, run)
	a = a.Clone()
	itemsOf := make(map[*string][]string)
	for field, text := range a.Texts() {
		t := templates[*text]
		if t == nil {
			*text = redact.Controls(*text)
			continue
		}
		f.after.inMarkdown = field == escaped
		if insertsItems(field, *text) {
			if itemsOf[text], err = t.items(f, listsPeople(field)); err != nil {
				return nil, fmt.Errorf("%s: %w", field, err)
			}
			continue
		}
		limit := tracker.CommentMaxBytes
		switch {
		case field == "create.body":
			limit = tracker.BodyMaxBytes
		case field == "create.title":
			limit = tracker.TitleMaxBytes
		case strings.HasSuffix(field, "]"):
			limit = tracker.LabelMaxBytes
		}
		clip := func(s string) string { return tracker.ClipWithin(s, limit) }
		// Each value is cleaned by itself, so that its carriage returns erase nothing before it.
		rendered, err := t.render(f, actionTextMax, func(value string) string { return clip(redact.Controls(value)) })
		if err != nil {
			return nil, fmt.Errorf("%s: %w", field, err)
		}
		rendered = strings.TrimSpace(redact.Controls(rendered))
		if !isMarkdown(field) {
			rendered = oneLine(rendered)
		}
		if field == "comment" && strings.TrimSpace(t[0].text) == "" && tracker.ParseCommand(rendered).Name != "" {
			rendered = `\` + rendered // a card's or a run's text is never a command
		}
		*text = clip(rendered)
	}
	spliceLists(a, itemsOf)
	return a, nil
}

func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

// actionFacts returns what the expressions of an action can read.
func actionFacts(e *trigger.Event, card *tracker.Card, run *trigger.RunFacts) *Facts {
	f := NewFacts(e)
	f.forPeople = true
	f.after.now = &tracker.Card{}
	if card != nil {
		f.after = cardFacts{s: card.Snapshot(), now: card}
	}
	if f.run = run; run == nil { // the event may report a run
		r := f.report()
		f.run = &trigger.RunFacts{ID: r.RunID, Text: r.Text + r.Error, URL: r.URL}
		if state, ok := strings.CutPrefix(string(e.Kind), "run."); ok {
			f.run.State = trigger.RunState(state)
		}
	}
	return f
}
