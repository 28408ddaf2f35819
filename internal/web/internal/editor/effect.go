package editor

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The menu "What it does" has the names of bots, and two other kinds of values, which begin with these signs.
const (
	// noBot, followed by a step's field, gives the trigger `do`.
	noBot = "-"
	// newBot, followed by a use's name, asks for a kind of bot that the tenant lacks.
	newBot = "+"
)

// actionStep is a part of `do` that has a line in the sentence.
type actionStep struct {
	// field is the path below "do" of the line's input.
	field string
	// words are those of the menu, and before follows them.
	words, before string
	hint          string
}

const (
	stepCreate = "create.title"
	stepLock   = "lock"
)

var actionSteps = []actionStep{
	{"move", "move it", "to", "which column?"},
	{"add_labels", "label it", "", "which labels?"},
	{"remove_labels", "remove the label", "", "which?"},
	{stepClear, "remove all labels", "", ""},
	{"assign", "assign", "", "whom?"},
	{stepTurns, "spread among", "", "ana, bo, …"},
	{"unassign", "unassign", "", "whom?"},
	{"due", "set its due date", "to", "3d, a date, or none"},
	{stepPostpone, "postpone the due date by", "", "such as 7 days"},
	{"comment", "comment", "", "such as: Please have a look"},
	{stepLock, "lock or unlock it", "so that it is", "which?"},
	{stepCreate, "create a card", "titled", "what?"},
}

// stepOf returns the step that a field of an action belongs to.
func stepOf(field string) string {
	field, _, _ = strings.Cut(strings.TrimPrefix(field, "do."), "[")
	if strings.HasPrefix(field, "create.") {
		return stepCreate
	}
	return field
}

// stepsOf returns the steps that an action has, in the order of the menu. own has those that the draft keeps apart.
func stepsOf(a *trigger.CardAction, own map[string]bool) (steps []string) {
	has := map[string]bool{stepCreate: a.Create != nil, stepLock: a.Lock != nil}
	maps.Copy(has, own)
	for field := range a.Texts() {
		has[stepOf(field)] = true
	}
	for _, step := range actionSteps {
		if has[step.field] {
			steps = append(steps, step.field)
		}
	}
	return steps
}

// acts reports whether the visitor has chosen an action.
func (d *Draft) acts() bool { return strings.HasPrefix(d.Bot, noBot) }

// addStep gives the action a further line, unless it has that step.
func (d *Draft) addStep(field string) {
	if d.Bot != noBot+field && !slices.Contains(d.Steps, field) {
		d.Steps = append(d.Steps, field)
	}
}

// possibleSteps returns the steps that go with the event.
func (b *Builder) possibleSteps() []actionStep {
	return slices.DeleteFunc(slices.Clone(actionSteps), func(s actionStep) bool { return !b.HasCard() && s.field != stepCreate })
}

// steps returns the action's lines. There is at least one.
func (b *Builder) steps() (steps []actionStep) {
	possible := b.possibleSteps()
	for _, field := range append([]string{strings.TrimPrefix(b.Draft.Bot, noBot)}, b.Draft.Steps...) {
		i := slices.IndexFunc(possible, func(s actionStep) bool { return s.field == field })
		if i >= 0 && !slices.Contains(steps, possible[i]) {
			steps = append(steps, possible[i])
		}
	}
	if len(steps) == 0 {
		return possible[:1]
	}
	return steps
}

func (b *Builder) hasStep(field string) bool {
	return slices.ContainsFunc(b.steps(), func(s actionStep) bool { return s.field == field })
}

// BotUse is what a trigger does with a kind of bot.
type BotUse struct {
	name string
	// verb precedes a bot's name in the menu. lacking is the entry for a first such bot, and another that for a further one.
	verb, lacking, another string
	// addressLabel and addressHint describe the field for a new bot's address, if the sentence has one.
	addressLabel, addressHint string
	// nameHint stands in the field for its name.
	nameHint string
	// Noun names such a bot, and Query opens its form.
	Noun, Query string
}

var (
	useNotify = &BotUse{
		name: "notify", verb: "notify ", lacking: "notify a Slack channel", another: "notify another Slack channel",
		addressLabel: "Slack webhook address", addressHint: "https://hooks.slack.com/services/…", nameHint: "optional, such as #team-news", Noun: "Slack channel",
	}
	useCall = &BotUse{
		name: "call", verb: "call a webhook: ", lacking: "call a webhook", another: "call another webhook",
		addressLabel: "Webhook address", addressHint: "https://…", nameHint: "optional, such as Billing", Noun: "webhook", Query: "?kind=http",
	}
	useLaunch = &BotUse{name: "launch", verb: "launch ", lacking: "launch an agent or a script", Noun: "agent or script", Query: "?create"}
	// useOffered is for a bot with a title, which the menu lists among the actions.
	useOffered = &BotUse{name: "offered"}
	botUses    = []*BotUse{useNotify, useCall, useLaunch}
)

// Placeholder returns the menu's value for such a bot while the tenant has none.
func (u *BotUse) Placeholder() string { return newBot + u.name }

// UseOf returns what a trigger does with a bot.
func UseOf(bot *api.Bot) *BotUse {
	switch {
	case bot.Title != "" && !bot.ByMember:
		return useOffered
	case bot.KindOf() == trigger.BotSlack:
		return useNotify
	case bot.KindOf() == trigger.BotHTTP && !bot.KnowsRuns():
		return useCall
	}
	return useLaunch
}

// Lacking returns the kind of bot that the visitor has asked for and has yet to add, or nil.
func (b *Builder) Lacking() *BotUse {
	for _, use := range botUses {
		if b.Draft.Bot == use.Placeholder() {
			return use
		}
	}
	return nil
}

// ordinary reports whether the trigger only applies an action or sends a message.
func (b *Builder) ordinary() bool { return b.Draft.acts() || b.isChannel(b.Draft.Bot) }

// mayConsume reports whether the trigger may consume its labels. An ordinary one does only if it was saved so.
func (b *Builder) mayConsume() bool {
	return len(b.Draft.Consume) > 0 || (b.HasCard() && !b.ordinary())
}

func (b *Builder) effectMenu() (menu []Option) {
	if b.Draft.Bot == "" {
		menu = append(menu, Option{"", "do what?"})
	}
	for _, step := range b.possibleSteps() {
		if b.offersStep(step.field) || b.isChosen(step.field) {
			menu = append(menu, Option{noBot + step.field, step.words})
		}
	}
	for _, name := range b.BotsFor(useOffered) {
		lacksCard := b.Type() == ruletype.Schedule && storedBot(b.botNamed(name)).ActsOnCard()
		if !lacksCard || name == b.Draft.Bot {
			menu = append(menu, Option{name, b.botNamed(name).Title})
		}
	}
	for _, use := range botUses {
		verb := use.verb
		if b.Spec.Mode == trigger.ModePromote {
			verb = "assign the bot "
		}
		bots := b.BotsFor(use)
		for _, name := range bots {
			menu = append(menu, Option{name, b.botEntry(verb, name)})
		}
		mayAdd := !b.ByMember || use != useLaunch
		if len(bots) > 0 && use.TakesAddress() {
			menu = append(menu, Option{use.Placeholder(), use.another})
		} else if (len(bots) == 0 && mayAdd) || b.Lacking() == use {
			menu = append(menu, Option{use.Placeholder(), use.lacking})
		}
	}
	return menu
}

// botEntry returns the menu's words for a bot. Members read what its sentence says.
func (b *Builder) botEntry(verb, name string) string {
	if b.ByMember {
		return b.Rule(&trigger.SubscriptionSpec{BotID: name}).Effect().String()
	}
	return verb + name
}

// isChosen reports whether the action has a step.
func (b *Builder) isChosen(field string) bool { return b.Draft.acts() && b.hasStep(field) }

// effectLines returns the lines that say what the trigger does.
func (b *Builder) effectLines() []line {
	menu := Control{Name: "bot", Label: "What it does", Value: b.Draft.Bot, Wrong: b.wrong("bot", 0)}
	out := []line{{}}
	if b.Draft.acts() {
		menu.Value = noBot + b.steps()[0].field
		out = b.stepLines()
	}
	menu.Options = b.withValue(b.effectMenu(), menu.Value)
	out[0].Word = "then"
	out[0].Parts = append([]Control{menu}, out[0].Parts...)
	if b.NewBot() != nil {
		out = append(out, line{Word: "at", Parts: []Control{b.addressControl()}})
		out = append(out, line{Word: "named", Parts: []Control{b.addressNameControl()}})
	}
	if last := &out[len(out)-1]; b.isChannel(b.Draft.Bot) && len(b.inputs()) == 0 {
		last.Parts = append(last.Parts, b.messageControl())
	}
	out = append(out, b.inputLines()...)
	hasLabel := b.offersLabel() || len(asked(&b.Draft.SubscriptionSpec)) > 0
	chosen := b.Spec.BotID != "" || b.Draft.acts()
	if hasLabel && chosen && b.mayConsume() && b.HasCard() {
		out = append(out, line{Word: "and", Parts: []Control{b.spendControl()}})
	}
	if !b.Scheduled() && b.countsDays() {
		zone := b.zoneControl()
		zone.Before = "the time zone"
		out = append(out, line{Word: "in", Parts: []Control{zone}})
	}
	return out
}

// stepLines returns a line for each step of `do`. The menu supplies the words of the first.
func (b *Builder) stepLines() (out []line) {
	do := editable(b.Spec.Do)
	typed := editable(b.Draft.Do) // without what the steps with their own lines add
	do.Assign = typed.Assign
	do.RemoveLabels = typed.RemoveLabels
	do.Due = typed.Due
	edits, creates := b.actionFields("do", do)
	fields := slices.Concat(edits, creates, []actionField{{Control: b.turnsControl()}, {Control: b.postponeControl()}})
	for i, step := range b.steps() {
		if step.field == stepClear {
			out = append(out, clearLine(step, i == 0))
			continue
		}
		c := fields[slices.IndexFunc(fields, func(f actionField) bool { return f.Name == "do."+step.field })].Control
		c.Hint = step.hint
		c.Before = step.before
		if i > 0 {
			c.Before = step.words + " " + step.before
		}
		if c.Options != nil {
			c.Options[0].Text = step.hint
			c.Hint = ""
		}
		l := line{Word: "and", Parts: []Control{c}}
		if len(b.steps()) > 1 { // the API rejects an empty action
			isFilled := strings.TrimSpace(c.Value) != ""
			if c.List != "" {
				isFilled = SplitList(c.Value) != nil
			}
			l = l.required(c.Name, "the step “"+step.words+"”", isFilled)
		}
		out = append(out, l)
	}
	last := &out[len(out)-1]
	last.AddID = "and-do"
	last.Notifies = true
	for _, step := range b.possibleSteps() {
		if !b.hasStep(step.field) && b.offersStep(step.field) {
			last.Add = append(last.Add, Option{"do." + step.field, step.words})
		}
	}
	return out
}

// clearLine returns the line of a step that has no input, and so needs a button that removes it.
func clearLine(step actionStep, isFirst bool) line {
	if isFirst {
		return line{}
	}
	return line{Word: "and", Parts: []Control{{Before: step.words}}, Remove: &Option{pressDrop + "do." + stepClear, "Keep the labels"}}
}

// messageArg is the argument that a Slack bot sends instead of its default message.
const messageArg = "text"

func (b *Builder) messageControl() Control {
	c := Control{Name: "message", Label: "Message", Captioned: true, Multiline: true, Path: "args." + messageArg, Value: b.shorten(b.Spec.Args[messageArg])}
	c.Wrong = b.Error(c.Path)
	switch {
	case b.Type() == ruletype.Digest:
		c.Hint = "An optional heading. The cards follow, with their links."
	case b.HasCard():
		c.Hint = "Leave it empty to say what happened, with a link to the card."
	default:
		c.Hint = "Leave it empty to say what happened."
	}
	return c
}

// splitPairs returns the arguments that the sentence edits, as a message or as inputs, and the others.
func (b *Builder) splitPairs() (inSentence, others []arg) {
	for _, pair := range b.Draft.Pairs {
		isMessage := pair.Name == messageArg && b.isChannel(b.Draft.Bot) && len(b.inputs()) == 0
		isRepeat := slices.ContainsFunc(inSentence, func(other arg) bool { return other.Name == pair.Name })
		if (isMessage || b.isInput(pair.Name)) && !isRepeat {
			inSentence = append(inSentence, pair)
		} else {
			others = append(others, pair)
		}
	}
	return inSentence, others
}
