package web

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// triggerPage is the data of the builder's page.
type triggerPage struct {
	*builder
	// Name is empty for a new trigger. Then Suggested is made of the sentence.
	Name, Suggested string
	Stored          *api.Subscription
	// ETag and Base are the version that the visitor edits.
	ETag, Base string
	// At is the address of the trigger. A preview has another one.
	At     string
	Lines  []line
	Kept   []string
	YAML   string
	Args   []arg
	Labels []string
	Would  would
	// Template is what a new trigger started from. Without one, Templates may offer them.
	Template  *triggerTemplate
	Templates *templateMenu
	// form is what the visitor sent.
	form url.Values
}

// Typed returns what stands in an input: what the visitor typed, or what the trigger has.
func (d *triggerPage) Typed(name string) string {
	if d.form.Has(name) {
		return d.form.Get(name)
	}
	switch name {
	case "max_per_card":
		if d.Spec.MaxPerCard != nil { // the default depends on `do`, so it is only a placeholder
			return strconv.Itoa(*d.Spec.MaxPerCard)
		}
	case "max_per_minute":
		return strconv.Itoa(d.PerMinute())
	case "rank":
		return strconv.Itoa(d.Spec.Rank)
	}
	return ""
}

// PausedWords says who paused the trigger, and why.
func (d *triggerPage) PausedWords() string {
	if d.Stored.PausedBy == trigger.StormGuard {
		return "It fired too often, so it was paused."
	}
	return who(d.Stored.PausedBy) + " paused it" + wording.Colon(d.Stored.PausedWhy) + "."
}

// arg is a text that the bot receives.
type arg struct{ Name, Value string }

// trigger shows the builder: for a new trigger, a stored one, or one that the visitor has changed
// and not saved.
func (p *Pages) trigger(c *call) (*page, error) {
	words, err := c.vocabulary()
	if err != nil {
		return nil, err
	}
	d := &triggerPage{builder: &builder{vocabulary: words, isNew: c.PathValue("name") == ""}, Name: c.PathValue("name")}
	d.At = c.to("triggers", cmp.Or(d.Name, "new"))
	if d.Name != "" {
		d.Stored = &api.Subscription{}
		if d.ETag, err = c.api.Get(c.Context(), c.path("subscriptions", d.Name), nil, d.Stored); err != nil {
			return nil, err
		}
		d.Spec = d.Stored.SubscriptionSpec
	}
	form := c.URL.Query()
	switch {
	case c.Method == http.MethodPost:
		form, d.ETag = c.PostForm, c.PostForm.Get("etag")
		if d.Spec, err = baseOf(form); err != nil {
			return nil, err
		}
		d.Template = templateNamed(form.Get("template"))
	case d.Name != "":
		form = nil
	case !form.Has("event"):
		board := c.currentBoard(words.Boards)
		if d.Template = templateNamed(form.Get("template")); d.Template != nil {
			d.Spec = d.Template.adapted(board, words.Bots)
			form = nil
			break
		}
		d.Templates = c.templateMenu(words)
		form = url.Values{"event": {"is"}, "spend": {"*"}}
		if len(words.Boards) > 1 {
			form.Set("on.board", board.Name)
		}
	}
	base, err := json.Marshal(d.Spec)
	if err != nil {
		return nil, err
	}
	d.Base = string(base)
	wrong := d.read(form)
	d.form = c.PostForm
	pg := &page{Template: "trigger", Title: cmp.Or(d.Name, "New trigger"), Tab: "triggers", Scripts: []string{"trigger.js"}, Data: d}
	if c.form.Values == nil && c.Method == http.MethodPost {
		pg.Status = http.StatusOK // a preview
		c.form = refusedForm(c, &client.Error{Fields: wrong})
		c.form.Problem = ""
	}
	d.Wrong = c.form.Errors
	d.Suggested = d.nameFrom(d.Template)
	if d.Would, err = c.would(d, len(wrong) > 0); err != nil {
		return nil, err
	}
	d.Lines, d.Kept, d.Args = d.lines(), d.kept(), d.args()
	named := config.Named{Name: cmp.Or(d.Name, typedName(d.Typed("name")), d.Suggested)}
	if d.YAML, err = (apply.Subscription{Named: named, SubscriptionSpec: d.Spec}).YAML(); err != nil {
		return nil, err
	}
	if form.Get("live") == "" { // the script has them already
		d.Labels, err = c.labels()
	}
	return pg, err
}

// baseOf returns the trigger that the visitor began to edit. It is a part of the form, so that
// nobody's later change gets into this edit.
func baseOf(form url.Values) (s trigger.SubscriptionSpec, err error) {
	if base := form.Get("base"); base != "" {
		if err := json.Unmarshal([]byte(base), &s); err != nil {
			return s, &client.Error{Status: http.StatusBadRequest, Problem: true, Detail: "the form is invalid: reload the page"}
		}
	}
	return s, nil
}

// args returns what the bot receives, and room for one more text.
func (b *builder) args() []arg {
	out := []arg{}
	for name, value := range b.Spec.Args {
		out = append(out, arg{name, value})
	}
	slices.SortFunc(out, func(a, b arg) int { return strings.Compare(a.Name, b.Name) })
	if len(out) == 0 {
		return []arg{{"task", ""}}
	}
	return append(out, arg{})
}

// Hours are suggestions for the time of a schedule.
func (b *builder) Hours() (out []string) {
	for hour := range 24 {
		out = append(out, fmt.Sprintf("%02d:00", hour))
	}
	return out
}

// Limits says what the limits are.
func (b *builder) Limits() string {
	perCard := "no limit per card"
	if n := b.Spec.PerCard(); n > 0 {
		perCard = fmt.Sprintf("%d per card per day", n)
	}
	perMinute := "no limit per minute"
	if n := b.PerMinute(); n > 0 {
		perMinute = fmt.Sprintf("%d per minute", n)
	}
	return perCard + ", " + perMinute
}

// PerMinute returns the limit of the storm guard.
func (b *builder) PerMinute() int {
	if b.Spec.MaxPerMinute == nil {
		return trigger.MaxPerMinuteDefault
	}
	return *b.Spec.MaxPerMinute
}

// labels returns the labels in use, the most used first.
func (c *call) labels() ([]string, error) {
	var cards api.Page[api.ListedCard]
	if _, err := c.api.Get(c.Context(), c.path("cards"), url.Values{"limit": {"100"}}, &cards); err != nil {
		return nil, err
	}
	n := make(map[string]int)
	for i := range cards.Items {
		for _, l := range cards.Items[i].Labels {
			n[l]++
		}
	}
	out := make([]string, 0, len(n))
	for l := range n {
		out = append(out, l)
	}
	slices.SortFunc(out, func(a, b string) int { return cmp.Or(n[b]-n[a], strings.Compare(a, b)) })
	return out[:min(len(out), 50)], nil
}

// triggerSave saves the trigger, or creates it.
func (p *Pages) triggerSave(c *call) (string, error) {
	words, err := c.vocabulary()
	if err != nil {
		return "", err
	}
	b := &builder{vocabulary: words, isNew: c.PathValue("name") == ""}
	if b.Spec, err = baseOf(c.PostForm); err != nil {
		return "", err
	}
	if wrong := b.read(c.PostForm); len(wrong) > 0 {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Fields: wrong}
	}
	body := api.Subscription{SubscriptionSpec: b.Spec}
	if body.Name = c.PathValue("name"); body.Name == "" {
		return p.triggerCreate(c, &body, b.nameFrom(templateNamed(c.PostForm.Get("template"))))
	}
	match := c.PostForm.Get("etag")
	if c.PostForm.Get("anyway") != "" {
		match = "*"
	}
	var saved api.Subscription
	_, err = c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: c.path("subscriptions", body.Name), Body: body, IfMatch: match}, &saved)
	err = plainly(err)
	if refused, ok := errors.AsType[*client.Error](err); ok && refused.Status == http.StatusPreconditionFailed {
		refused.Fields = []client.Field{{Field: "etag", Message: wording.Sentence(refused.Detail)}}
	}
	if err != nil {
		return "", err
	}
	return c.triggerSaved(&saved, "Saved "+body.Name+"."), nil
}

// triggerSaved confirms a save, and returns the next page: the list, or the trigger's own page if
// that has warnings to show.
func (c *call) triggerSaved(s *api.Subscription, message string) string {
	if len(s.Warnings) > 0 {
		c.say("Saved " + s.Name + ", but it may not work as intended. See the warning.")
		return c.to("triggers", s.Name)
	}
	c.say(message)
	return c.to("triggers")
}

// triggerCreate creates a trigger. Without a name it gets one that is free.
func (p *Pages) triggerCreate(c *call, s *api.Subscription, suggested string) (string, error) {
	typed := typedName(c.PostForm.Get("name"))
	s.Name = cmp.Or(typed, suggested)
	if s.Name == "new" {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Fields: []client.Field{{Field: "name", Message: "can’t be new, which is the address of this page"}}}
	}
	for i := 2; ; i++ {
		var saved api.Subscription
		err := c.api.Create(c.Context(), c.path("subscriptions"), s, &saved)
		if typed == "" && isStatus(err, http.StatusConflict) && i < 10 {
			s.Name = fmt.Sprintf("%s-%d", suggested, i)
			continue
		}
		if err != nil {
			return "", plainly(err)
		}
		return c.triggerSaved(&saved, "Created "+s.Name+". It fires for changes from now on."), nil
	}
}

// plainly says what is missing from an empty trigger, which the API calls a subscription that matches
// everything.
func plainly(err error) error {
	if refused, ok := errors.AsType[*client.Error](err); ok && slices.ContainsFunc(refused.Fields, func(f client.Field) bool { return f.Field == "body.on, if" }) {
		refused.Fields, refused.Detail, refused.Problem = nil, "choose a column or a label", true
	}
	return err
}

// would says for which cards a trigger would have fired, or when its schedule is due.
type would struct {
	// Hint is set if there is no answer yet.
	Hint  string
	Fired int
	// Timed is set if the cards would only have started the time of `for`.
	Timed bool
	// Warnings has the conditions that can't hold.
	Warnings []match.Warning
	// Since is set if the answer is not about the whole seven days.
	Since       time.Time
	Fires, Near []wouldCard
	// MoreFires and MoreNear are the numbers of cards that are not listed, and Far that of
	// other cards that changed.
	MoreFires, MoreNear, Far int
	// Next is when the schedule is due, in its zone, and Last what it did.
	Next []time.Time
	Last []lastTime
}

// lastTime is a time at which a schedule was due.
type lastTime struct {
	state
	At        time.Time
	Link, Why string
}

// wouldCard is a card that fires the trigger, or why it does not.
type wouldCard struct {
	Title, Link string
	At          time.Time
	Why         string
}

// wouldList is how many cards of each kind are listed.
const wouldList = 8

// would tries the trigger on the last seven days, and adds what is wrong with it to the form.
func (c *call) would(d *triggerPage, broken bool) (w would, err error) {
	s := d.Spec
	w.Timed = s.For != ""
	switch {
	case broken:
		w.Hint = "Correct the marked field first."
		return w, nil
	case s.Do != nil:
	case len(d.Bots) == 0:
		w.Hint = "Add a bot first, or choose an action instead."
		return w, nil
	case s.BotID == "" && d.Template != nil:
		w.Hint = "Choose a bot to see which cards would have fired it."
		return w, nil
	case s.BotID == "":
		s.BotID = d.Bots[0].Name // which one does not matter here
	}
	dry := ops.DryRun{}
	body := api.Subscription{Named: config.Named{Name: "draft"}, SubscriptionSpec: s}
	span := map[bool]string{false: "7d", true: "1m"}[d.Event == eventSchedule] // then only the check matters
	call := client.Request{Method: http.MethodPost, Path: c.path("subscriptions", "dry-run"), Query: url.Values{"since": {span}, "last": {"100"}}, Body: body, Reads: true}
	for range 10 {
		if _, err = c.api.Do(c.Context(), call, &dry); !isStatus(err, http.StatusTooManyRequests) {
			break
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-c.Context().Done():
			return w, c.Context().Err()
		}
	}
	if isStatus(err, http.StatusUnprocessableEntity) {
		refused, _ := errors.AsType[*client.Error](err)
		w.Hint = "Correct the marked field first."
		if c.form.Errors == nil {
			c.form.Errors = make(map[string]string)
		}
		for _, f := range refused.Fields {
			name := strings.TrimPrefix(f.Field, "body.")
			if name == "on, if" {
				w.Hint = "Choose a column or a label to see which cards would have fired it."
				continue
			}
			c.form.Errors[name] = cmp.Or(c.form.Errors[name], f.Message)
		}
		d.Wrong = c.form.Errors
		return w, nil
	}
	if err != nil {
		return w, err
	}
	w.Warnings = dry.Warnings
	if d.Event == eventSchedule {
		return w, c.times(d, &w)
	}
	w.Fired, w.Far = dry.Fired, dry.Cards-dry.Fired-dry.Near
	if dry.From.After(time.Now().Add(-7*24*time.Hour + time.Hour)) {
		w.Since = dry.From
	}
	for i := range dry.Verdicts {
		v := &dry.Verdicts[i]
		card := wouldCard{Title: cmp.Or(v.Title, v.Card, string(v.EventKind)), At: v.At}
		if name := cmp.Or(v.Card, v.CardID); name != "" {
			card.Link = c.to("cards", name)
		}
		switch missing := v.Unmet(); {
		case v.Outsider != "" && !v.LoopCut:
			card.Why = "An outsider did this or wrote the card: " + strings.ToLower(outsidersWords[v.Outsider])
			w.Fires = append(w.Fires, card)
		case v.Fires && v.LoopCut:
			card.Why = wording.Outcome(trigger.OutcomeLoopCut).Sentences()
			fallthrough
		case v.Fires:
			w.Fires = append(w.Fires, card)
		case len(missing) == 1 && len(w.Near) < dry.Near:
			card.Why = wording.Capital(missing[0].Short)
			w.Near = append(w.Near, card)
		}
	}
	w.Fires, w.Near = w.Fires[:min(len(w.Fires), wouldList)], w.Near[:min(len(w.Near), wouldList)]
	w.MoreFires, w.MoreNear = dry.Fired-len(w.Fires), dry.Near-len(w.Near)
	return w, nil
}

// times adds when a schedule is due, and what it did last.
func (c *call) times(d *triggerPage, w *would) error {
	w.Next = d.Spec.On.Next(time.Now(), config.NextTimes)
	if d.Name == "" {
		return nil
	}
	if skipped := d.Stored.Skipped; skipped.Why != "" {
		why := "triggerd was down, or the trigger was paused"
		if skipped.Why == trigger.SkipOverlap {
			why = "The previous run was still in progress"
		}
		w.Last = append(w.Last, lastTime{state: state{"waits", "Skipped"}, At: skipped.To, Why: why})
	}
	var log api.Page[ops.LogEntry]
	_, err := c.api.Get(c.Context(), c.path("subscriptions", d.Name, "log"), url.Values{"limit": {"5"}}, &log)
	for _, e := range log.Items {
		is := stateOf(&api.Effect{Kind: trigger.KindLaunch, State: e.State, Outcome: e.Outcome, Reason: e.Reason})
		w.Last = append(w.Last, lastTime{state: is, At: e.CreatedAt, Link: c.to("runs", e.ID)})
	}
	slices.SortStableFunc(w.Last, func(a, b lastTime) int { return b.At.Compare(a.At) })
	return err
}
