package web

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// triggerPage is the data of the builder's page.
type triggerPage struct {
	*editor.Builder
	// Name is empty for a new trigger. Then Suggested is made of the sentence.
	Name, Suggested string
	Stored          *api.Subscription
	// Base is the draft.
	Base string
	// Edited says that the page has changes that are not saved.
	Edited bool
	// Heading is what the visitor calls the stored trigger.
	Heading string
	// At is the address of the trigger. A preview has another one.
	At    string
	YAML  string
	Lists []suggestionList
	Would would
	// Tested is what came of a test launch to a new address.
	Tested said
	Offer  runOffer
	Log    []triggerDeed
	Why    *triggerWhy
	// Template is what a new trigger started from. Without one, Templates may offer them.
	Template  *gallery.Template
	Templates *templateMenu
	// Follows is the trigger whose conditions a new one has taken, to notify people of its firings.
	Follows string
	// Progress is that of its bulk work.
	Progress ops.Progress
	// Versions are the earlier ones. Loaded is the one that the editor shows, if any.
	Versions versionList
	Loaded   *api.SubscriptionVersion
	// form is what the visitor sent.
	form url.Values
}

// Typed returns what stands in an input: what the visitor typed, or what the trigger has.
func (d *triggerPage) Typed(name string) string {
	if d.form.Has(name) {
		return d.form.Get(name)
	}
	return d.Values().Get(name)
}

// Fingerprint stands for YAML on a member's page. The script compares it to detect unsaved changes.
func (d *triggerPage) Fingerprint() string {
	return base64.RawURLEncoding.EncodeToString(new(sha256.Sum256([]byte(d.YAML)))[:])
}

// CopyOf returns the trigger that a new one duplicates, if any.
func (d *triggerPage) CopyOf() string { return d.Draft.CopyOf }

// PausedWords says who paused the trigger, and why.
func (d *triggerPage) PausedWords() string {
	if d.Stored.PausedBy == trigger.StormGuard && d.ByMember {
		return "It fired too often, so it was paused."
	}
	if d.Stored.PausedBy == trigger.StormGuard {
		return "It fired too often, so it was paused. If such bursts are normal, set a higher “Times per minute”."
	}
	return wording.WhoOn(who(d.Stored.PausedBy), display.On(d.Names, d.Stored.On.BoardID)) + " paused it" + wording.Colon(d.Stored.PausedWhy) + "."
}

// trigger shows the builder: for a new trigger, a stored one, or one that the visitor has changed
// and not saved.
func (p *Pages) trigger(c *call) (*page, error) {
	if t := gallery.Named(c.URL.Query().Get("template")); t != nil && len(t.Parse().Triggers) > 1 {
		return redirect(c.to("templates", t.Name) + "?" + c.URL.RawQuery), nil // the editor holds only one trigger
	}
	words, err := c.wholeVocabulary()
	if err != nil {
		return nil, err
	}
	d := &triggerPage{Builder: c.builder(words), Name: c.PathValue("name"), Edited: c.Method == http.MethodPost, form: c.PostForm}
	d.At = c.to("triggers", cmp.Or(d.Name, "new"))
	d.Offer = c.runOffer()
	form, err := d.open(c)
	if err != nil {
		return nil, err
	}
	if d.Stored != nil {
		if c.isMember() && !d.Stored.ByMember {
			return c.triggerSummary(d)
		}
		d.ByMember = d.Stored.ByMember
	}
	unreadable := d.Read(form)
	base, err := json.Marshal(d.Draft)
	if err != nil {
		return nil, err
	}
	d.Base = string(base)
	d.Heading = cmp.Or(c.shownName(d.Stored), "New trigger")
	pg := &page{Template: "trigger", Title: d.Heading, Tab: "triggers", Scripts: []string{"trigger.js"}, Data: d}
	if d.Note(c.form.fields, true); len(c.form.fields) > 0 {
		c.form.Problem = "" // each stands at its field
	}
	d.Suggested = c.ownName(d.NameFrom(d.Template))
	// A preview needs no address.
	unreadable = slices.DeleteFunc(unreadable, func(f client.Field) bool { return f.Field == editor.AddressField })
	if d.Would.Hint = d.Note(unreadable, false); d.Would.Hint == "" {
		if d.Would, err = c.would(d); err != nil {
			return nil, err
		}
	}
	named := config.Named{Name: cmp.Or(d.Name, c.ownName(typedName(d.Typed("name"))), d.Suggested)}
	if d.YAML, err = (apply.Subscription{Named: named, SubscriptionSpec: d.Spec}).YAML(); err != nil {
		return nil, err
	}
	if d.Lists, err = c.suggestions(words, d.NameLists()); err != nil {
		return nil, err
	}
	if d.Tested, err = c.testAddress(words, d.NewBot()); err != nil {
		return nil, err
	}
	if c.FormValue("live") == "" && d.Name != "" { // the script has them already
		if d.Log, err = c.triggerLog(d.Stored); err == nil {
			d.Why, err = c.triggerWhy(d.Stored)
		}
		// The page is also where people stop a sweep, so it has to open without this.
		_, _ = c.api.Get(c.Context(), c.path("subscriptions", d.Name, "progress"), nil, &d.Progress)
		d.Versions = c.versionList(d)
	}
	return pg, err
}

func (c *call) builder(words *editor.Vocabulary) *editor.Builder {
	return &editor.Builder{Vocabulary: words, IsNew: c.PathValue("name") == "", SavedAs: c.PathValue("name"), Wrong: make(map[string]string)}
}

// wholeVocabulary is vocabulary with the tenant's triggers.
func (c *call) wholeVocabulary() (words *editor.Vocabulary, err error) {
	if words, err = c.vocabulary(); err == nil {
		words.Triggers, err = c.triggers()
	}
	if err == nil {
		words.Hooks, err = c.hooks()
	}
	if err == nil {
		err = c.describe(words)
	}
	return words, err
}

// open sets the draft that the page begins with, and returns the form to apply to it.
func (d *triggerPage) open(c *call) (form url.Values, err error) {
	if d.Name != "" {
		d.Stored = &api.Subscription{}
		etag, err := c.api.Get(c.Context(), c.path("subscriptions", d.Name), nil, d.Stored)
		if err != nil {
			return nil, err
		}
		begin(c, etag, d.Stored.SubscriptionSpec)
	}
	query, board := c.URL.Query(), c.currentBoard(d.Boards)
	d.Template = gallery.Named(c.FormValue("template"))
	d.Draft = editor.DraftFrom(trigger.SubscriptionSpec{})
	switch {
	case c.Method == http.MethodPost && (d.Template == nil || c.PostForm.Has("base")): // a template's form has no draft
		d.Draft, err = editor.BaseOf(c.PostForm)
		return c.PostForm, err
	case d.Name != "" && query.Has("version"):
		err = d.loadVersion(c)
		d.Draft.MarkStored()
	case d.Name != "":
		d.Template = nil
		d.Draft = editor.DraftFrom(d.Stored.SubscriptionSpec)
		d.Draft.MarkStored()
	case query.Has("copy"):
		var original api.Subscription
		_, err = c.api.Get(c.Context(), c.path("subscriptions", query.Get("copy")), nil, &original)
		original.Disabled = false
		original.Title = ""
		d.Draft = editor.DraftFrom(original.SubscriptionSpec)
		d.Draft.CopyOf = original.Name
		d.Draft.MarkStored()
	case query.Has("notify"):
		var original api.Subscription
		_, err = c.api.Get(c.Context(), c.path("subscriptions", query.Get("notify")), nil, &original)
		d.Draft = d.Notification(&original.SubscriptionSpec)
		d.Draft.MarkStored()
		d.Follows = original.Name
	case query.Has("event"):
		d.Draft.Chosen.BoardID = board.Name
		return query, nil
	case d.Template != nil:
		filled, err := c.fillTemplate(d.Template.Name)
		if err != nil {
			return nil, err
		}
		d.Draft = editor.DraftFrom(filled.Triggers[0].SubscriptionSpec)
		if filled.Lacking != nil {
			d.Draft.Bot = filled.Lacking.Placeholder()
		}
	case query.Has("column"):
		d.Draft.Chosen.BoardID = board.Name
		d.Draft.Columns = []string{query.Get("column")}
	default:
		if d.Draft.Bot = query.Get("bot"); d.Draft.Bot == "" {
			d.Templates = c.templateMenu(d.Vocabulary)
		}
		if len(d.Boards) > 1 || query.Has("board") {
			d.Draft.Chosen.BoardID = board.Name
		}
	}
	return nil, err
}

// labels returns the labels in use, the most used first.
func (c *call) labels() ([]string, error) { return c.labelsOf(url.Values{}) }

// labelsOf is labels for the cards that a query selects.
func (c *call) labelsOf(query url.Values) ([]string, error) {
	query.Set("limit", "100")
	var cards api.Page[api.ListedCard]
	if _, err := c.api.Get(c.Context(), c.path("cards"), query, &cards); err != nil {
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
	if err == nil {
		err = c.describe(words)
	}
	if err != nil {
		return "", err
	}
	b := c.builder(words)
	if b.Draft, err = editor.BaseOf(c.PostForm); err != nil {
		return "", err
	}
	wrong := b.Read(c.PostForm)
	if c.directoryErr != nil {
		return "", c.directoryErr
	}
	if len(wrong) > 0 {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Fields: wrong}
	}
	if b.Unseen {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Detail: "not saved yet: your last choice has changed other parts of the trigger. Check them, then save again"}
	}
	if b.NewBot() == nil {
		return p.triggerWrite(c, b)
	}
	return c.withNewBot(words, b.NewBot(), b.Address, func(bot string) (string, error) {
		b.UseNewBot(bot)
		return p.triggerWrite(c, b)
	})
}

func (p *Pages) triggerWrite(c *call, b *editor.Builder) (string, error) {
	if err := c.askBeforeSaving(&b.Spec); err != nil {
		return "", err
	}
	if c.PathValue("name") == "" {
		return p.triggerCreate(c, &api.Subscription{SubscriptionSpec: b.Spec}, c.ownName(b.NameFrom(gallery.Named(c.PostForm.Get("template")))))
	}
	saved, kept, err := c.triggerUpdate(b)
	if err != nil {
		return "", err
	}
	next := c.triggerSaved(&saved, "Saved "+c.savedName(&saved)+"."+asSentences(saved.Notes)+revertedNote(&saved))
	c.said.Text += kept
	return next, nil
}

// savedName returns what a confirmation calls a trigger. A member's may be a sentence, which needs quotation marks.
func (c *call) savedName(s *api.Subscription) string {
	if c.isMember() && s.Title == "" {
		return c.called().MentionOf(storedTrigger(s))
	}
	return c.shownName(s)
}

// triggerSaved confirms a save, and returns the next page: the list, or the trigger's own page if
// that has warnings to show.
func (c *call) triggerSaved(s *api.Subscription, message string) string {
	notifies := c.PostForm.Get("next") == "notify"
	second := c.to("triggers", "new") + "?notify=" + s.Name
	if len(s.Warnings) > 0 {
		c.say("Saved " + c.savedName(s) + ", but it may not work as intended. See the warning." + asSentences(s.Notes))
		if notifies {
			c.said.Link = second
			c.said.Label = "Continue with the notification"
		}
		return c.to("triggers", s.Name) + c.offerQuery(s)
	}
	if words, err := c.wholeVocabulary(); err == nil { // the trigger is saved in any case
		message += startedByWords(words.Mentions(words.StartedBy(s.Name, &s.SubscriptionSpec)))
	}
	c.say(message)
	if notifies {
		return second + strings.Replace(c.offerQuery(s), "?", "&", 1)
	}
	if editor.EventOf(&s.SubscriptionSpec) == editor.EventCustom {
		c.said.Link = c.to("new-webhook") + "?" + url.Values{"kind": {string(s.On.Kinds[0])}}.Encode()
		c.said.Label = "Get an address for this event"
	}
	return c.to("triggers") + c.offerQuery(s)
}

// startedByWords names the triggers that can fire another, after a space. It is empty if there are none.
func startedByWords(names []string) string {
	const namesMax = 5
	if len(names) == 0 {
		return ""
	}
	if more := len(names) - namesMax; more > 0 {
		names = append(names[:namesMax:namesMax], fmt.Sprint(more, " more"))
	}
	return " Other triggers can start it: " + strings.Join(names, ", ") + "."
}

// numberedNamesMax is the highest number that is tried after a name which is taken.
const numberedNamesMax = 9

// numberedName returns the n-th name that begins like another. A member has no field for the name, so after the numbers
// comes an ending that is almost certainly free.
func numberedName(name string, n int) string {
	const stemMax = 52
	if n <= numberedNamesMax {
		return fmt.Sprintf("%s-%d", name, n)
	}
	return strings.TrimRight(name[:min(len(name), stemMax)], "-") + "-" + strings.ToLower(rand.Text()[:8])
}

// triggerCreate creates a trigger. Without a name it gets one that is free.
func (p *Pages) triggerCreate(c *call, s *api.Subscription, suggested string) (string, error) {
	typed := c.ownName(typedName(c.PostForm.Get("name")))
	s.Name = cmp.Or(typed, suggested)
	if s.Name == "new" {
		return "", &client.Error{Status: http.StatusUnprocessableEntity, Problem: true, Fields: []client.Field{{Field: "name", Message: "can’t be new, which is the address of this page"}}}
	}
	for i := 2; ; i++ {
		var saved api.Subscription
		err := c.api.Create(c.Context(), c.path("subscriptions"), s, &saved)
		if typed == "" && isStatus(err, http.StatusConflict) && i <= numberedNamesMax+1 {
			s.Name = numberedName(suggested, i)
			continue
		}
		if err != nil {
			return "", err
		}
		message := "Created " + c.savedName(&saved) + "."
		if saved.Disabled {
			message += c.inWords(" It is disabled, so it does not fire.", " It is off, so it does not fire.")
		} else if !coversExistingCards(&s.SubscriptionSpec) {
			message += " It fires for changes from now on."
		}
		return c.triggerSaved(&saved, message), nil
	}
}
