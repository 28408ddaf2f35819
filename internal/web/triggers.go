package web

import (
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (p *Pages) triggerRoutes() {
	p.get("/w/{tenant}/triggers", p.triggers)
	p.form("/w/{tenant}/triggers/new", p.trigger, p.triggerSave)
	p.form("/w/{tenant}/triggers/{name}", p.triggerOrDraft, p.triggerSave)
	p.preview("/w/{tenant}/triggers/new/preview", p.trigger)
	p.preview("/w/{tenant}/triggers/{name}/preview", p.trigger)
	p.form("/w/{tenant}/triggers/{name}/run-all", p.runAllAsk, p.runAll)
	p.form("/w/{tenant}/triggers/{name}/undo", p.undo, p.undoPost)
	p.form("/w/{tenant}/templates/{name}", p.template, p.templateAdd)
	p.preview("/w/{tenant}/templates/{name}/preview", p.template)
	p.get("/w/{tenant}/triggers/{name}/{change}", p.triggerQuestion)
	p.act("/w/{tenant}/triggers/{name}/{change}", asShown(p.triggerQuestion, p.triggerChange))
	p.act("/w/{tenant}/policies/{name}/{change}", p.policyChange)
}

// vocabulary reads what sentences about triggers need.
func (c *call) vocabulary() (*editor.Vocabulary, error) {
	boards, err := c.boards()
	if err != nil {
		return nil, err
	}
	bots, err := c.bots()
	return &editor.Vocabulary{Boards: boards, Bots: bots, Names: c.names(), ByMember: c.isMember(), Called: c.called()}, err
}

// triggerRow is a trigger in the list.
type triggerRow struct {
	Name, Title string
	Bot         string
	// Managed is set if a file manages it.
	Managed bool
	Policy  string
	// Marks say that it can close or lock.
	Marks []string
	// Sentence leaves out what happens later. Whole has that too, and Steps counts its actions.
	Sentence template.HTML
	Whole    string
	Steps    int
	Stats    ops.SubscriptionStats
	Week     string // how often it fired
	Status   triggerStatus
	// Change is what the button does: pause or resume.
	Change string
	// ByMember is set if a member has created it.
	ByMember bool
	// Stored is the trigger, for a member's switch.
	Stored *api.Subscription
}

// triggerStatus says how a trigger is.
type triggerStatus struct {
	state
	// Icon is another one than the state's.
	Icon string
	// Next is when its schedule is due.
	Next time.Time
	// Attention says that the page of what needs attention has more.
	Attention bool
}

// triggersPerPage is how many triggers are read at once, and how many make a page full.
const triggersPerPage = 100

// triggerList is the data of the list of triggers.
type triggerList struct {
	*editor.Vocabulary
	Filter    filter
	Rows      []triggerRow
	Next      string
	Templates *templateMenu
	Offer     runOffer
	Usage     *monthUsage
	// Customer has the rest of a member's page.
	Customer *customerOverview
	policies map[string]policyCounts
}

// triggers lists the triggers.
func (p *Pages) triggers(c *call) (*page, error) {
	words, err := c.vocabulary()
	if err != nil {
		return nil, err
	}
	if words.Hooks, err = c.hooks(); err != nil { // a status label can close an issue
		return nil, err
	}
	list := &triggerList{Vocabulary: words, policies: make(map[string]policyCounts), Filter: c.filter("board", "text")}
	found, err := list.find(c)
	if err != nil {
		return nil, err
	}
	if list.Usage, err = c.monthUsage(slices.ContainsFunc(found, func(t foundTrigger) bool { return t.ByMember })); err != nil {
		return nil, err
	}
	after := c.URL.Query().Get("after")
	found = found[1+slices.IndexFunc(found, func(t foundTrigger) bool { return t.Name == after }):]
	if len(found) > triggersPerPage {
		found = found[:triggersPerPage]
		list.Next = found[triggersPerPage-1].Name
	}
	if err := list.addRows(c, found); err != nil {
		return nil, err
	}
	list.Offer = c.runOffer()
	hasNone := len(list.Rows) == 0
	if c.isMember() {
		hasNone = !slices.ContainsFunc(found, func(t foundTrigger) bool { return t.ByMember }) && after == ""
	}
	if hasNone && len(list.Filter) == 0 {
		list.Templates = c.templateMenu(words)
	}
	pg := &page{Template: "triggers", Title: "Triggers", Tab: "triggers", Data: list}
	if c.isMember() {
		pg.Scripts = []string{"attention.js"}
		if list.Customer, err = p.customerOverview(c, words.Bots); err != nil {
			return nil, err
		}
		list.markSkipping()
	}
	return pg, nil
}

// foundTrigger is a trigger with the cursor of its page in the API. Its statistics are on the same page of their list.
type foundTrigger struct {
	*api.Subscription
	cursor string
	marks  []string
	// shown is what the list calls it.
	shown string
}

func triggerPageAt(cursor string) url.Values {
	return url.Values{"limit": {strconv.Itoa(triggersPerPage)}, "after": {cursor}}
}

// find returns the triggers that pass the filter, in the order of the list. It also counts those of each policy.
func (l *triggerList) find(c *call) (found []foundTrigger, _ error) {
	triggers, err := c.pagedTriggers()
	if err != nil {
		return nil, err
	}
	for i := range triggers {
		s := &triggers[i].Subscription
		if c.hides(s) {
			continue
		}
		l.policies[s.Policy] = l.policies[s.Policy].with(s)
		if len(l.Filter) == 0 || l.passes(s) {
			found = append(found, foundTrigger{s, triggers[i].cursor, l.Marks(&s.SubscriptionSpec), c.shownName(s)})
		}
	}
	slices.SortStableFunc(found, compareListed)
	return found, nil
}

// triggerStats reads the statistics of the triggers, by name.
func (c *call) triggerStats(found []foundTrigger) (map[string]ops.SubscriptionStats, error) {
	cursors := make(map[string]bool)
	for _, t := range found {
		cursors[t.cursor] = true
	}
	byName := make(map[string]ops.SubscriptionStats)
	for cursor := range cursors {
		var stats api.Page[ops.SubscriptionStats]
		if _, err := c.api.Get(c.Context(), c.path("stats", "subscriptions"), triggerPageAt(cursor), &stats); err != nil {
			return nil, err
		}
		for _, s := range stats.Items {
			byName[s.Name] = s
		}
	}
	return byName, nil
}

// addRows adds a row for each of the triggers.
func (l *triggerList) addRows(c *call, found []foundTrigger) error {
	byName, err := c.triggerStats(found)
	if err != nil {
		return err
	}
	for i := range found {
		s := found[i].Subscription
		t := l.Rule(&s.SubscriptionSpec)
		row := triggerRow{Name: s.Name, Bot: s.BotID, Sentence: styled(t.Gist()).html(), Whole: t.Sentence().String(), Steps: len(t.Then()), Stats: byName[s.Name], Change: "pause"}
		row.Title = found[i].shown
		row.Managed = s.ManagedByFile
		row.Policy = s.Policy
		row.ByMember = s.ByMember
		row.Marks = found[i].marks
		if s.Paused {
			row.Change = "resume"
		}
		week := 0
		for _, n := range row.Stats.Days {
			week += n
		}
		row.Week = atLeast(week, row.Stats.AtLeast)
		row.Status = statusOf(s, &row.Stats, week)
		row.Stored = s
		if c.isMember() {
			row.Status = memberStatusOf(s, &row.Stats, week)
		}
		l.Rows = append(l.Rows, row)
	}
	return nil
}

// passes reports whether a trigger concerns the filter's board, and has all of its words.
func (l *triggerList) passes(s *api.Subscription) bool {
	board := l.Filter["board"]
	onAllBoards := s.On.BoardID == "" && !s.Type().Scheduled()
	concerns := board == "" || s.On.BoardID == board || onAllBoards
	for _, a := range s.Actions() {
		concerns = concerns || (a.Create != nil && a.Create.BoardID == board)
	}
	text := tracker.Fold(s.Name + " " + s.Title + " " + s.Policy + " " + l.Rule(&s.SubscriptionSpec).Sentence().String())
	return concerns && !slices.ContainsFunc(strings.Fields(tracker.Fold(l.Filter["text"])), func(word string) bool { return !strings.Contains(text, word) })
}

// statusOf says how a trigger is: first what a person has to mend.
func statusOf(s *api.Subscription, stats *ops.SubscriptionStats, week int) triggerStatus {
	is := func(class, word string) triggerStatus { return triggerStatus{state: state{class, word}} }
	waits := func(class string, n int, word string) triggerStatus {
		return triggerStatus{state: state{class, atLeast(n, stats.AtLeast) + " " + word}, Attention: true}
	}
	switch {
	case len(s.Dangling) > 0:
		return is("failed", "Refers to something deleted")
	case s.Failing != "":
		return is("failed", "Can’t be evaluated")
	case s.PausedBy == trigger.PausedByTriggerd:
		return triggerStatus{state: state{"held", "Paused: a protecting label is gone"}, Attention: true}
	case s.Paused && stats.Held > 0:
		return triggerStatus{state: state{"held", "Paused, " + atLeast(stats.Held, stats.AtLeast) + " held"}, Attention: true}
	case s.Paused && !s.Disabled:
		return is("held", "Paused")
	case stats.Failed > 0:
		return waits("failed", stats.Failed, "failed")
	case stats.Unclear > 0:
		return waits("unclear", stats.Unclear, "unconfirmed")
	case stats.Held > 0:
		return waits("held", stats.Held, "held")
	case s.Disabled:
		return is("stopped", "Disabled")
	case stats.Waiting > 0:
		return is("queued", atLeast(stats.Waiting, stats.AtLeast)+" waiting")
	case len(s.Next) > 0:
		return triggerStatus{state: state{"done", "Next"}, Icon: "clock", Next: s.Next[0]}
	case stats.Later > 0:
		return is("queued", atLeast(stats.Later, stats.AtLeast)+" waiting")
	case week == 0:
		return is("waits", "Not fired yet")
	case stats.Unsent > 0:
		return is("stopped", strconv.Itoa(stats.Unsent)+" of "+atLeast(week, stats.AtLeast)+" skipped")
	case stats.MovesSkipped > 0:
		return is("stopped", strconv.Itoa(stats.MovesSkipped)+" of "+atLeast(week, stats.AtLeast)+" not moved")
	case s.Do != nil:
		return is("done", "All applied")
	}
	return is("done", "All started")
}

// triggerChange pauses a trigger, or does another thing that a button says.
func (p *Pages) triggerChange(c *call) (string, error) {
	name, change := c.PathValue("name"), c.PathValue("change")
	at := func(last ...string) string { return c.path(append([]string{"subscriptions", name}, last...)...) }
	var s api.Subscription
	if _, err := c.api.Get(c.Context(), at(), nil, &s); err != nil {
		return "", err
	}
	if c.isMember() && isSwitching(change) {
		return c.switchTrigger(&s, change)
	}
	shown := c.shownName(&s)
	switch change {
	case "pause", "disable", "enable":
		var changed api.Subscription
		if err := c.api.Post(c.Context(), at(change), nil, &changed); err != nil {
			return "", err
		}
		fromNow := "It fires for changes from now on."
		if s.Timed() {
			fromNow = "All its timers start again." + asSentences(changed.Notes)
		}
		c.say(map[string]string{
			"pause":   "Paused " + shown + ". Its launches are held until you resume it.",
			"disable": "Disabled " + shown + "." + asSentences(changed.Notes) + revertedNote(&s),
			"enable":  "Enabled " + shown + ". " + fromNow + revertedNote(&s),
		}[change])
	case "resume":
		var done api.SubscriptionPause
		if err := c.api.Post(c.Context(), at("resume"), nil, &done); err != nil {
			return "", err
		}
		c.say("Resumed " + shown + ".")
		if done.Released > 0 {
			c.say("Resumed " + shown + " and released " + wording.Plural(done.Released, "launch") + ".")
		}
		c.say(strings.TrimSpace(c.said.Text + " " + done.Warning))
		c.sayStillPaused(s.BotID)
	case "run":
		var started api.RunStarted
		if err := c.api.Create(c.Context(), at("run"), api.RunBody{Card: api.CardText(c.PostForm.Get("card"))}, &started); err != nil {
			return "", err
		}
		c.say(c.inWords("Launching now.", "It runs now."))
		if why := c.whyRunWaits(&s, started.Cards != nil); why != "" {
			c.say("The run waits, because " + why + ".")
		} else if s.Do != nil {
			if why := c.whyResultWaits(); why != "" {
				c.say("The run has started, but its result waits, because " + why + ".")
			}
		}
		if started.Effect != "" {
			c.said.Link, c.said.Label = c.to("runs", started.Effect), "Open run"
		}
	case "delete":
		return c.to("triggers"), c.deleteResource(at(), "Deleted "+c.inWords(shown, c.called().MentionOf(storedTrigger(&s)))+"."+revertedNote(&s))
	default:
		return "", &client.Error{Status: http.StatusNotFound, Problem: true, Detail: httpcall.NotFound}
	}
	return "", nil
}
