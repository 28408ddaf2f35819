package web

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/workflow"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// templatePage is a template with the tenant's values, and the questions for those that triggerd can't know.
type templatePage struct {
	*gallery.Template
	gallery.Values
	Questions []editor.Control
	// Lacking is the kind of bot whose address the page asks for, if any.
	Lacking  *editor.BotUse
	Triggers []apply.Subscription
	// Taken has the template's names that the tenant already uses.
	Taken []string
	// Errors and Warnings are those of a dry run.
	Errors   []string
	Warnings []editor.Advice
	// StartedBy says which of the tenant's triggers can fire the new ones.
	StartedBy string
	// Plan is that of all triggers with the new ones, or nil.
	Plan       *plan.Plan
	YAML       string
	NotPlanned notPlannedSetup
	Lists      []suggestionList
	// Tested is what came of a test launch to that address.
	Tested said

	words *editor.Vocabulary
	form  url.Values
	// PlanPending is set if the script has yet to ask for the plan.
	PlanPending bool
	// overdue is how many timers adding the triggers makes due.
	overdue int
	// typing has the questions whose answers end in the part of a name.
	typing []string
	// hooks are the board's connections.
	hooks []api.Hook
}

// Sentence says what one of the triggers does.
func (d *templatePage) Sentence(s *apply.Subscription) template.HTML {
	if i := slices.IndexFunc(d.Questions, func(q editor.Control) bool { return q.Options != nil && q.Value == "" }); i >= 0 {
		return template.HTML(template.HTMLEscapeString("Choose “" + d.Questions[i].Label + "” first.")) //nolint:gosec // it is escaped
	}
	spec := s.SubscriptionSpec
	words := *d.words
	if d.Lacking != nil { // the sentence is that of a members' bot with the default name
		var bot api.Bot
		bot.ByMember = true
		bot.Name = "webhook"
		if d.Lacking.IsChannel() {
			bot.Name = "slack"
			bot.Kind = trigger.BotSlack
		}
		spec.BotID = bot.Name
		words.Bots = []api.Bot{bot}
		words.ByMember = true
	}
	if words.Names != nil {
		words.Names = unchosen{words.Names}
	}
	return styled(words.Rule(&spec).Sentence()).html()
}

// unchosen leaves a gap for a template's example label or person that the board lacks, which would read as deleted.
type unchosen struct{ tracker.NameSource }

const unchosenGap = "…"

// LabelName implements tracker.NameSource.
func (n unchosen) LabelName(boardID, id string) (string, bool) {
	if name, ok := n.NameSource.LabelName(boardID, id); ok {
		return name, true
	}
	return unchosenGap, true
}

// PersonName implements tracker.NameSource.
func (n unchosen) PersonName(boardID, id string) (string, bool) {
	if name, ok := n.NameSource.PersonName(boardID, id); ok {
		return name, true
	}
	return unchosenGap, true
}

// ShownQuestions returns the questions without the errors of answers that are empty, or that the visitor is still typing.
func (d *templatePage) ShownQuestions() []editor.Control {
	shown := slices.Clone(d.Questions)
	for i, q := range shown {
		if q.Value == "" || (d.form.Has("live") && slices.Contains(d.typing, q.Name)) {
			shown[i].Wrong = ""
		}
	}
	return shown
}

// ask adds a question, whose value is its default, and returns its answer so far.
func (d *templatePage) ask(question editor.Control) string {
	answer := strings.TrimSpace(d.form.Get(question.Name))
	if d.form.Has(question.Name) && (question.Options == nil || editor.Offers(question.Options, answer)) {
		question.Value = answer
	}
	d.Questions = append(d.Questions, question)
	return question.Value
}

// fillTemplate fills a template in for the current board, with the answers in the request.
func (c *call) fillTemplate(name string) (d *templatePage, err error) {
	d = &templatePage{Template: gallery.Named(name)}
	if d.Template == nil {
		return nil, &client.Error{Status: http.StatusNotFound, Problem: true, Detail: httpcall.NotFound}
	}
	if d.words, err = c.wholeVocabulary(); err != nil {
		return nil, err
	}
	board := c.currentBoard(d.words.Boards)
	_ = c.ParseForm() // an answer that can't be read is asked for again
	d.form = c.Form
	if named := d.form.Get("board"); c.Method == http.MethodPost && named != "" && named != board.Name {
		return nil, &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Detail: "the board no longer exists: choose the template again"}
	}
	d.Board = board.Name
	d.Declared = board.Declared
	if d.AsksBoard() {
		d.ask(editor.Control{Name: "board", Label: "Board", Value: d.Board, Options: d.boardChoices()})
	}
	d.Answers = make(map[string]string)
	d.IDs = make(map[string][]string)
	d.hooks = slices.DeleteFunc(slices.Clone(d.words.Hooks), func(h api.Hook) bool { return h.BoardID != d.Board })
	for _, ask := range d.Asks {
		if ask.Example == droppedColumn {
			d.Answers[ask.Field()] = d.chooseNotPlanned(ask, board)
		} else {
			d.Answers[ask.Field()] = d.answer(ask, board.Columns)
		}
	}
	file := d.Parse()
	if len(file.Bots) > 0 {
		d.chooseBot(editor.UseOf(&api.Bot{BotSpec: file.Bots[0].BotSpec}))
	}
	example := &file.Triggers[0]
	if example.Do != nil && example.Do.Create != nil {
		d.chooseRepository()
	}
	if example.On.Schedule != "" {
		var questions []editor.Control
		questions, d.Schedule = editor.AskSchedule(example.On.Schedule, d.form)
		d.Questions = append(d.Questions, questions...)
	}
	if example.On.Zone != "" {
		d.Zone = cmp.Or(d.ask(editor.Control{Name: "zone", Label: "Time zone", Value: board.TimeZone, Hint: "UTC", List: "zones"}), "UTC")
	}
	d.Triggers = d.Fill(&d.Values)
	d.chooseNames()
	return d, c.directoryErr
}

// AsksBoard reports whether the board is one of the questions.
func (d *templatePage) AsksBoard() bool { return d.Declared && len(d.words.Boards) > 1 }

// boardChoices returns the boards that the template goes with, and the chosen one.
func (d *templatePage) boardChoices() []editor.Option {
	triggers := d.Parse().Triggers
	return slices.DeleteFunc(d.words.BoardOptions(), func(o editor.Option) bool {
		return o.Value != d.Board && !d.words.FeaturesOf(o.Value).Fits(&triggers[0].SubscriptionSpec)
	})
}

// answerLists has the board's list for each kind of answer that names people or labels.
var answerLists = map[gallery.Kind]string{gallery.Label: editor.LabelList, gallery.Person: editor.PeopleList, gallery.People: editor.PeopleList}

// answerByName asks for entries of one of the board's lists, and returns their ids.
func (d *templatePage) answerByName(ask gallery.Ask, list string) string {
	directory := d.words.Directory(d.Board, list)
	question := editor.Control{Name: ask.Field(), Label: ask.Label, List: list, Hint: "type to search"}
	if id, found := directory.ID(ask.Default()); found {
		question.Value = directory.Text(id)
	}
	entries := editor.SplitList(d.ask(question))
	for i, entry := range entries {
		id, found := directory.ID(entry)
		if !found {
			d.Questions[len(d.Questions)-1].Wrong = directory.Why(editor.Nouns[list], entry)
			if directory.Suggests(entry) {
				d.typing = append(d.typing, question.Name)
			}
			return ""
		}
		entries[i] = id
	}
	d.IDs[ask.Field()] = entries
	return strings.Join(entries, ", ")
}

func (d *templatePage) answer(ask gallery.Ask, columns []tracker.Column) string {
	if list := answerLists[ask.Kind]; list != "" && d.words.Directory(d.Board, list).Picker != nil {
		return d.answerByName(ask, list)
	}
	question := editor.Control{Name: ask.Field(), Label: ask.Label, Value: ask.Default(), Hint: "such as " + ask.Example}
	switch ask.Kind {
	case gallery.People:
		question.Hint = "names or logins, such as ana, bo"
		question.List = "people"
	case gallery.Column:
		columns = d.withoutNotPlanned(columns)
		stages := workflow.StagesOf(columns)
		question.Value = cmp.Or(map[string]string{"ready": stages.Ready, "review": stages.Review, "done": stages.Done}[ask.Example], stages.Todo)
		question.Options = d.words.ColumnOptions(d.Board, columns)
		var certain []string
		for _, c := range columns {
			if strings.EqualFold(c.Title(), ask.Example) || (c.Terminal && ask.Example == "done") {
				certain = append(certain, c.ID)
			}
		}
		if d.form.Has(question.Name) {
			return d.askColumnAgain(question)
		}
		if len(certain) == 1 {
			return certain[0]
		}
	}
	answer := d.ask(question)
	if err := ask.Check(answer); err != nil {
		d.Questions[len(d.Questions)-1].Wrong = "It " + err.Error() + "."
		return ""
	}
	return answer
}

// askColumnAgain adds a question whose answer may be for another board, or may have been deleted since. The column of
// that name replaces it. Without one, the question has no answer.
func (d *templatePage) askColumnAgain(question editor.Control) string {
	question.Value = d.form.Get(question.Name)
	if answeredOn := d.form.Get("answered_on"); answeredOn != "" && answeredOn != d.Board {
		question.Value = d.words.Namesake(answeredOn, d.Board, question.Value)
	}
	if !editor.Offers(question.Options, question.Value) {
		question.Value = ""
		question.Options = append([]editor.Option{{Text: "which column?"}}, question.Options...)
	}
	d.Questions = append(d.Questions, question)
	return question.Value
}

func (d *templatePage) chooseBot(use *editor.BotUse) {
	switch names := d.words.BotsFor(use); {
	case len(names) == 0:
		d.Bot = use.Placeholder()
	case len(names) == 1 && !d.words.ByMember:
		d.Bot = names[0]
	default:
		question := menuOf("bot", "Which "+use.Noun, names)
		for i, name := range names {
			question.Options[i].Text = d.words.Called.Bot(name)
		}
		question.Options = append(question.Options, editor.Option{Value: use.Placeholder(), Text: "another " + use.Noun})
		d.Bot = d.ask(question)
	}
	if d.Bot == use.Placeholder() {
		d.Lacking = use
		d.Bot = ""
		d.ask(use.AddressControl())
		d.ask(use.NameControl())
	}
}

// chooseRepository decides whether a new card becomes an issue, and where.
func (d *templatePage) chooseRepository() {
	i := slices.IndexFunc(d.hooks, func(h api.Hook) bool { return h.HasToken })
	if i < 0 {
		return
	}
	d.Issues = true
	switch named := d.hooks[i].Repositories; {
	case len(named) == 0 || strings.Contains(strings.Join(named, ""), "*"):
		d.Repository = d.ask(editor.Control{Name: "repository", Label: editor.FieldLabel("do.create.repository"), Hint: "such as octo/hello"})
	case len(named) > 1:
		d.Repository = d.ask(menuOf("repository", editor.FieldLabel("do.create.repository"), named))
	}
}

func menuOf(name, label string, values []string) editor.Control {
	menu := editor.Control{Name: name, Label: label, Value: values[0]}
	for _, value := range values {
		menu.Options = append(menu.Options, editor.Option{Value: value, Text: value})
	}
	return menu
}

// chooseNames gives each trigger a name that is free.
func (d *templatePage) chooseNames() {
	for i := range d.Triggers {
		s := &d.Triggers[i]
		if d.words.ByMember {
			s.Name = member.Name(s.Name)
		}
		wanted := s.Name
		for n := 2; slices.ContainsFunc(d.words.Triggers, func(other api.Subscription) bool { return other.Name == s.Name }); n++ {
			s.Name = fmt.Sprintf("%s-%d", wanted, n)
		}
		if s.Name != wanted {
			d.Taken = append(d.Taken, wanted)
		}
	}
}

// unfinished says what the visitor has to do before the template can be added, if anything.
func (d *templatePage) unfinished() string {
	for _, q := range d.Questions {
		isOptional := q.Name == "zone" || q.Name == editor.AddressNameField
		if strings.Trim(q.Value, ", ") == "" && !isOptional {
			return "fill in “" + q.Label + "” first"
		}
		if q.Wrong != "" {
			return "correct “" + q.Label + "” first"
		}
	}
	return ""
}

// check sets Errors, Warnings and StartedBy. Before a save, it also sets overdue, which reads the timers' cards.
func (d *templatePage) check(c *call, saves bool) error {
	var starters []string
	for i := range d.Triggers {
		query := checkOnly()
		if saves && d.Triggers[i].Timed() {
			query = url.Values{"last": {"1"}, "quick": {"true"}}
		}
		dry, err := c.dryRun(d.Triggers[i].Name, d.NotPlanned.checkable(d.Triggers[i].SubscriptionSpec), query)
		if refused, ok := errors.AsType[*client.Error](err); ok && refused.Status == http.StatusUnprocessableEntity {
			d.Errors = slices.Compact(append(d.Errors, refusal(refused)))
			continue
		} else if err != nil {
			return err
		}
		d.overdue += dry.Overdue
		d.Warnings = slices.Compact(append(d.Warnings, editor.WarningWords(dry.Warnings)...))
		starters = append(starters, d.words.StartedBy(d.Triggers[i].Name, &d.Triggers[i].SubscriptionSpec)...)
	}
	slices.Sort(starters)
	d.StartedBy = startedByWords(d.words.Mentions(slices.Compact(starters)))
	return nil
}

// template shows what a template would add.
func (p *Pages) template(c *call) (*page, error) {
	d, err := c.fillTemplate(c.PathValue("name"))
	if err != nil {
		return nil, err
	}
	if d.Board == "" && c.isMember() {
		return redirect(c.to("boards")), nil
	}
	if d.Board == "" {
		c.say("A template needs a board. Create one first.")
		return redirect(c.to("new-board")), nil
	}
	for i := range d.Triggers {
		text, err := d.Triggers[i].YAML()
		if err != nil {
			return nil, err
		}
		d.YAML += text
	}
	lists := []editor.NameList{{ID: editor.PeopleList, Board: d.Board, List: editor.PeopleList}, {ID: editor.LabelList, Board: d.Board, List: editor.LabelList}}
	if d.Lists, err = c.suggestions(d.words, lists); err != nil {
		return nil, err
	}
	if d.Tested, err = c.testAddress(d.words, d.Lacking); err != nil {
		return nil, err
	}
	if d.unfinished() == "" && d.Lacking == nil {
		err = d.check(c, false)
		if !c.isMember() { // the plan takes a file
			err = cmp.Or(err, d.readPlan(c))
		}
	}
	return &page{Template: "template", Title: d.Title, Tab: "triggers", Main: "page narrow", Scripts: []string{"trigger.js"}, Data: d}, err
}

// templateAdd creates all of a template's triggers, or none.
func (p *Pages) templateAdd(c *call) (string, error) {
	d, err := c.fillTemplate(c.PathValue("name"))
	if err != nil {
		return "", err
	}
	if missing := d.unfinished(); missing != "" {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Detail: missing}
	}
	if d.Lacking == nil {
		return d.add(c)
	}
	return c.withNewBot(d.words, d.Lacking, strings.TrimSpace(d.form.Get(editor.AddressField)), func(bot string) (string, error) {
		d.Bot = bot
		d.Triggers = d.Fill(&d.Values)
		d.chooseNames()
		return d.add(c)
	})
}

func (d *templatePage) add(c *call) (string, error) {
	if err := d.check(c, true); err != nil {
		return "", err
	}
	if len(d.Errors) > 0 {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Detail: "nothing was added. " + strings.Join(d.Errors, " ")}
	}
	if err := c.checkRoom(d.words.Triggers, len(d.Triggers)); err != nil {
		return "", err
	}
	if err := c.askAboutOverdue(d.overdue); err != nil {
		return "", err
	}
	if err := d.NotPlanned.apply(c, d.Board); err != nil {
		return "", err
	}
	var names []string
	var saved api.Subscription
	for _, s := range d.Triggers {
		if err := c.api.Create(c.Context(), c.path("subscriptions"), api.Subscription{Named: s.Named, SubscriptionSpec: s.SubscriptionSpec}, &saved); err != nil {
			if refused, ok := errors.AsType[*client.Error](err); !ok || refused.Status >= http.StatusInternalServerError {
				names = append(names, s.Name) // it may have been saved
			}
			return "", errors.Join(err, c.deleteTriggers(names))
		}
		names = append(names, s.Name)
	}
	if len(names) == 1 {
		return c.triggerSaved(&saved, "Created "+c.savedName(&saved)+"."), nil
	}
	created := strings.Join(c.titles().ofEach(names), ", ")
	if c.isMember() { // their sentences would fill the page
		created = wording.Plural(len(names), "trigger")
	}
	c.say("Created " + created + ".")
	return c.to("triggers"), nil
}

// deleteTriggers deletes those of the triggers that exist, even if the visitor has left.
func (c *call) deleteTriggers(names []string) (err error) {
	for _, name := range names {
		_, failed := c.api.Do(context.WithoutCancel(c.Context()), client.Request{Method: http.MethodDelete, Path: c.path("subscriptions", name)}, nil)
		if refused, ok := errors.AsType[*client.Error](failed); !ok || refused.Status != http.StatusNotFound {
			err = errors.Join(err, failed)
		}
	}
	return err
}
