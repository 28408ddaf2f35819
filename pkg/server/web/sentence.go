package web

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// vocabulary has what sentences about triggers need besides the triggers. A page fills in what it
// has: an unknown column is called by its id.
type vocabulary struct {
	// Boards have the titles of columns. If there are several, sentences name them.
	Boards []api.Board
	// Bots tell which of them are channels.
	Bots []api.Bot
}

// sentence says what a trigger does: "When a card in Ready has ship-it, launch implementer and
// spend the label". It has all conditions of the trigger.
func (v *vocabulary) sentence(s *trigger.SubscriptionSpec) template.HTML {
	return teller{v, s}.whole().html()
}

// gist says when the trigger fires and what it does then.
func (t teller) gist() phrase { return slices.Concat(t.cause(), phrase{", "}, t.effect()) }

// whole is gist with what happens later.
func (t teller) whole() phrase { return slices.Concat(t.gist(), t.then(), t.onLeave()) }

// phrase is a piece of a sentence. Its parts are phrases, plain texts, and the types below.
type phrase []any

type (
	strong string // a column, bot, person or time
	label  struct {
		text  string
		armed bool // a launch spends it
	}
	code string
)

func (p phrase) html() template.HTML {
	var b strings.Builder
	esc := template.HTMLEscapeString
	for _, part := range p {
		switch part := part.(type) {
		case phrase:
			b.WriteString(string(part.html()))
		case strong:
			b.WriteString("<b>" + esc(string(part)) + "</b>")
		case template.HTML:
			b.WriteString(string(part))
		case linked:
			b.WriteString(string(isolated(part.html())))
		case code:
			b.WriteString("<code>" + esc(tracker.Clip(string(part), 100)) + "</code>")
		case label:
			class := "label"
			if part.armed {
				class += " armed"
			}
			b.WriteString(`<span class="` + class + `">` + esc(part.text) + "</span>")
		default:
			b.WriteString(isolateQuoted(esc(fmt.Sprint(part))))
		}
	}
	return template.HTML(b.String()) //nolint:gosec // all texts are escaped
}

// text returns the phrase without markup.
func (p phrase) text() string {
	var b strings.Builder
	for _, part := range p {
		switch part := part.(type) {
		case phrase:
			b.WriteString(part.text())
		case label:
			b.WriteString(part.text)
		default:
			fmt.Fprint(&b, part)
		}
	}
	return b.String()
}

// each returns a phrase for each item.
func each[T, P any](items []T, part func(T) P) (out []phrase) {
	for _, item := range items {
		out = append(out, phrase{part(item)})
	}
	return out
}

// join lists phrases: "a, b and c".
func join(list []phrase, last string) phrase {
	var out phrase
	for i, p := range list {
		switch {
		case i > 0 && i == len(list)-1:
			out = append(out, " "+last+" ")
		case i > 0:
			out = append(out, ", ")
		}
		out = append(out, p)
	}
	return out
}

// teller makes the sentence of one trigger.
type teller struct {
	*vocabulary
	s *trigger.SubscriptionSpec
}

// effect says what the trigger does when it fires.
func (t teller) effect() phrase {
	bot := strong(t.s.BotID)
	out := phrase{"launch ", bot}
	switch {
	case t.s.Do != nil:
		out = phrase{t.does(t.s.Do)}
	case bot == "" && !t.s.Digest:
		out = phrase{"launch a bot"}
	case t.s.Mode == trigger.ModePromote:
		out = phrase{"assign ", bot, " to the card"}
		if t.s.ToColumn != "" {
			out = append(out, " and move it to ", t.column(t.s.ToColumn))
		}
	case t.s.Digest:
		out = phrase{"send ", cmp.Or(bot, "a bot"), " a digest of ", t.swept("the cards")}
	case t.isChannel(t.s.BotID):
		out = phrase{"notify ", bot, " on Slack"}
	}
	if t.s.Rounds > 0 {
		out = append(out, " for up to ", strong(wording.Plural(t.s.Rounds, "round")))
	}
	switch t.s.Order {
	case trigger.OrderCard:
		out = append(out, " in order for each card")
	case trigger.OrderTrigger:
		out = append(out, " in order")
	}
	if t.s.WaitForBlockers {
		out = append(out, " once the card’s blockers are finished")
	}
	if t.s.Approve {
		out = append(phrase{"after approval, "}, out...)
	}
	switch asked := len(t.s.If.LabelsAll) + len(t.s.If.LabelsAny); {
	case len(t.s.Consume) == 0:
	case len(t.s.Consume) == 1 && asked == 1:
		out = append(out, " and consume the label")
	default:
		out = append(out, " and consume ", join(t.labels(t.s.Consume), "and"))
	}
	return out
}

// cause says when the trigger fires.
func (t teller) cause() phrase {
	var out phrase
	on := &t.s.On
	switch {
	case t.s.Sweeps() && !t.s.Digest:
		return phrase{scheduleWords(on.Schedule, on.Zone), ", for ", t.swept("each card")}
	case on.Schedule != "":
		return scheduleWords(on.Schedule, on.Zone)
	case t.s.Idle != "":
		out = phrase{"When ", t.card(t.lasting()), " has had no activity for ", spanWords(t.s.Idle)}
		if t.s.When != "" {
			out = append(out, ", and ", t.when())
		}
	case t.s.For != "":
		lasting := *t.s
		lasting.If = *t.lasting()
		out = phrase{"When ", teller{t.vocabulary, &lasting}.state(), " for ", spanWords(t.s.For)}
	case match.FiresOnEvent(&trigger.Subscription{SubscriptionSpec: *t.s}):
		out = append(phrase{"When "}, t.events()...)
		if t.s.When != "" {
			out = append(out, ", and ", t.when())
		}
	default:
		out = append(phrase{"When "}, t.state()...)
	}
	if len(on.Actors) > 0 {
		out = append(out, ", and ", join(people(on.Actors), "or"), " did it")
	}
	return out
}

// lasting returns the conditions of a trigger about a state, for which on.to is the card's column.
func (t teller) lasting() *trigger.Conditions {
	c := t.s.If
	if t.s.On.To != "" {
		c.Columns = []string{t.s.On.To}
	}
	return &c
}

// swept describes the cards of a schedule: "each card in Review with blocked".
func (t teller) swept(cards string) phrase {
	out := t.card(t.lasting())
	out[0] = cards
	if t.s.Idle != "" {
		out = append(out, " whose last activity was at least ", spanWords(t.s.Idle), " ago")
	}
	if t.s.When != "" {
		out = append(out, ", if ", t.when())
	}
	return out
}

func spanWords(span string) strong { return strong(wording.SpelledOut(span)) }

// when states the trigger's expression.
func (t teller) when() phrase {
	if words := wording.Expression(t.s.When); words != "" {
		return phrase{words}
	}
	return phrase{code(t.s.When), " is true"}
}

// state says what a card has to be like: "a card in Ready has ship-it".
func (t teller) state() phrase {
	c := &t.s.If
	var has []phrase
	add := func(list []phrase, before, last string) {
		if len(list) > 0 {
			has = append(has, phrase{before, join(list, last)})
		}
	}
	add(t.labels(c.LabelsAll), "has ", "and")
	add(t.labels(c.LabelsAny), "has ", "or")
	add(t.labels(c.LabelsNone), "does not have ", "or")
	add(people(c.Assignees), "is assigned to ", "or")
	in := t.place(c.Columns)
	if len(has) == 0 && len(c.Columns) == 0 {
		return phrase{code(t.s.When), " becomes true for a card", in}
	}
	if len(has) == 0 {
		has, in = []phrase{{"is", in}}, nil
	}
	if t.s.When != "" {
		has = append(has, t.when())
	}
	return phrase{"a card", in, " ", join(has, "and")}
}

// events says what has to happen: "a card with bug enters Ready".
func (t teller) events() phrase {
	kinds, c := t.kinds(), t.s.If
	if slices.Equal(c.Columns, []string{t.s.On.To}) {
		c.Columns = nil // it says the same
	}
	asked := t.labels(slices.Concat(c.LabelsAll, c.LabelsAny))
	if len(asked) > 0 && (slices.Equal(kinds, []tracker.Kind{tracker.KindLabeled}) || slices.Equal(slices.Sorted(slices.Values(kinds)), labeling)) {
		if len(asked) == 1 || len(c.LabelsAll) == 0 {
			c.LabelsAll, c.LabelsAny = nil, nil // they are what is added
		}
		return phrase{join(asked, "or"), " is added to ", t.card(&c)}
	}
	var created phrase
	if t.s.On.To == "" && slices.Equal(kinds, []tracker.Kind{tracker.KindCreated}) {
		created, c.Columns = t.columns(c.Columns), nil
	}
	words := map[string]phrase{"gets a label": {"gets ", join(asked, "or")}, "is created": {"is created", created}}
	if t.s.On.Command != "" {
		words["gets a comment"] = phrase{"gets the command ", code("/" + tracker.CommandName(t.s.On.Command))}
	}
	if len(asked) == 0 {
		delete(words, "gets a label")
	}
	if from, to := t.column(t.s.On.From), t.column(t.s.On.To); from != "" || to != "" {
		words["is created"] = phrase{"is created in ", to}
		words["is deleted"] = phrase{"is deleted from ", from}
		move := phrase{"moves from ", from, " to ", to}
		switch {
		case to == "":
			move = phrase{"leaves ", from}
		case from == "":
			move = phrase{"enters ", to}
			kinds = slices.DeleteFunc(kinds, func(k tracker.Kind) bool { return k == tracker.KindCreated && len(kinds) > 1 })
		}
		words["moves to another column"] = move
	}
	var all []phrase
	for _, subject := range []string{wording.ACard, "something", "a launch", "a run", "a bot", "a problem"} {
		var does []phrase
		for _, h := range wording.Happenings {
			if h.Subject != subject || slices.ContainsFunc(h.Kinds, func(k tracker.Kind) bool { return !slices.Contains(kinds, k) }) {
				continue
			}
			kinds = slices.DeleteFunc(kinds, func(k tracker.Kind) bool { return slices.Contains(h.Kinds, k) })
			if words[h.Words] == nil {
				words[h.Words] = phrase{h.Words}
			}
			does = append(does, words[h.Words])
		}
		card := t.card(&c)
		switch {
		case len(does) == 0:
		case subject == wording.ACard:
			all = append(all, phrase{card, " ", join(does, "or")})
		case len(card) == 1:
			all = append(all, phrase{subject, " ", join(does, "or")})
		default:
			all = append(all, phrase{subject, " ", join(does, "or"), " for ", card})
		}
	}
	if custom := slices.DeleteFunc(kinds, func(k tracker.Kind) bool { return !trigger.IsCustomKind(k) }); len(custom) > 0 {
		sent := phrase{"the event ", join(each(custom, func(k tracker.Kind) code { return code(k) }), "or"), " arrives"}
		if card := t.card(&c); len(card) > 1 {
			sent = append(sent, " for ", card)
		}
		all = append(all, sent)
	}
	return join(all, "or")
}

// kinds returns the kinds that can fire the trigger.
func (t teller) kinds() []tracker.Kind {
	on := &t.s.On
	return slices.DeleteFunc(match.KindsOf(&trigger.Subscription{SubscriptionSpec: *t.s}), func(k tracker.Kind) bool {
		return len(on.Sources) > 0 && !slices.Contains(on.Sources, trigger.SourceOf(k)) ||
			on.From != "" && k != tracker.KindMoved && k != tracker.KindDeleted ||
			on.To != "" && k != tracker.KindMoved && k != tracker.KindCreated
	})
}

// card describes a card: "a card in Ready with bug". It has one part if any card will do.
func (t teller) card(c *trigger.Conditions) phrase {
	out := phrase{wording.ACard}
	if in := t.place(c.Columns); len(in) > 0 {
		out = append(out, in)
	}
	var has []phrase
	for _, part := range []struct {
		before string
		list   []phrase
		last   string
	}{
		{" with ", t.labels(c.LabelsAll), "and"},
		{" with ", t.labels(c.LabelsAny), "or"},
		{" without ", t.labels(c.LabelsNone), "or"},
		{" assigned to ", people(c.Assignees), "or"},
	} {
		if len(part.list) > 0 {
			has = append(has, phrase{part.before, join(part.list, part.last)})
		}
	}
	for i, p := range has {
		if i > 0 {
			out = append(out, " and")
		}
		out = append(out, p)
	}
	return out
}

// place says where a card is: " in Ready on plan".
func (t teller) place(columns []string) phrase {
	out := t.columns(columns)
	if t.s.On.BoardID != "" && len(t.Boards) > 1 {
		out = append(out, " on ", strong(t.s.On.BoardID))
	}
	return out
}

func (t teller) columns(ids []string) phrase {
	if len(ids) == 0 {
		return nil
	}
	return phrase{" in ", t.anyColumn(ids)}
}

// anyColumn lists columns as alternatives: "Ready or Review".
func (t teller) anyColumn(ids []string) phrase { return join(each(ids, t.column), "or") }

// column returns the title of a column.
func (t teller) column(id string) strong { return t.columnOf(t.s.On.BoardID, id) }

// columnOf returns the title of a board's column, or its id if it is unknown.
func (v *vocabulary) columnOf(board, id string) strong {
	if i := slices.IndexFunc(v.Boards, func(b api.Board) bool { return b.Name == board }); i >= 0 {
		id = (&tracker.Board{BoardSpec: v.Boards[i].BoardSpec}).ColumnTitle(id)
	}
	return strong(id)
}

func (t teller) labels(list []string) []phrase {
	spent := tracker.InFold(t.s.Consume)
	return each(list, func(l string) label { return label{l, spent(l)} })
}

func people(logins []string) []phrase {
	return each(logins, func(l string) strong { return strong(strings.TrimPrefix(l, "bot:")) })
}
