package web

import (
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (p *Pages) attentionRoutes() {
	p.form("/w/{tenant}/attention", p.attention, p.attentionAct)
	p.get("/w/{tenant}/attention/mine", p.rememberLogin)
	p.act("/w/{tenant}/runs/{effect}/accept", p.runAccept)
	p.mux.HandleFunc("GET /w/{tenant}/runs/{effect}/outcome", p.signedIn(p.serveOutcome))
	p.mux.HandleFunc("GET /w/{tenant}/attention/count", p.signedIn(p.serveBadge))
	p.mux.HandleFunc("GET /w/{tenant}/attention/notifications", p.signedIn(p.serveNotifications))
}

// waitKind is a kind of effects that wait for a person.
type waitKind struct {
	Class, Word, Title string
	Count              int
	AtLeast            bool
}

// waiting is the data of the page.
type waiting struct {
	Filter filter
	Sinces []option
	Bots   []api.Bot
	Kinds  []waitKind
	All    waitKind
	// Login is the visitor's on trackers, and Mine the filter for their own items.
	Login, Mine string
	// Items are shown one by one, and MoreItems is how many are left out.
	Items     []inboxItem
	MoreItems int
	// Holds are the causes of which several holds are listed, to decide about them together.
	Holds  []waitCause
	Causes []waitCause
	// Hooks are those that don't work.
	Hooks []ops.Trouble
	// Late has what should have been launched by now.
	Late []lateLaunches
	// Stranded are the worktrees of finished cards that still have work.
	Stranded []ops.Trouble
	// Outbox has the rejected documents of the event outbox.
	Outbox []ops.Trouble
	// Other has the remaining problems, such as a paused bot.
	Other []otherProblem
	// Chosen has the ids of the causes and launches that the address names.
	Chosen map[string]bool
	// Except has the ids of the launches that the address leaves out of their causes.
	Except []string
	// Failed is how many failed launches match the filter.
	Failed int
	Ask    *ask
	Tasks  *taskList
	titles titles
}

// waitCause is a cause with its words.
type waitCause struct {
	ops.EffectCause
	Class, Word, Title string
	// Thing is what waits: "launch", or "change" for GitHub.
	Thing string
	// Rest is how many effects are not listed.
	Rest int
	// Open says that the list of effects is open.
	Open bool
	// Failure has more about failed effects.
	Failure ops.FailureCause
}

// failureOf returns what a list knows about a cause of failed effects.
func failureOf(list *ops.CauseList, cause *ops.EffectCause) ops.FailureCause {
	if list.Failures != nil {
		if i := slices.IndexFunc(list.Failures.Causes, func(f ops.FailureCause) bool { return f.ID == cause.ID }); i >= 0 {
			return list.Failures.Causes[i]
		}
	}
	return ops.FailureCause{First: cause.Oldest}
}

// otherProblem is a trouble with its heading.
type otherProblem struct {
	ops.Trouble
	Heading string
}

// AfterSince returns the punctuation after the time at which the trouble began. The cause of a pause continues the phrase.
func (p otherProblem) AfterSince() string {
	switch {
	case p.Cause == "":
		return "."
	case p.Kind == ops.TroublePaused, p.Kind == ops.TroubleSubscriptionPaused:
		return ","
	}
	return ":"
}

// lateLaunches are effects that should have been launched by now.
type lateLaunches struct {
	ops.Trouble
	// Deferred is the latest of them, if their bot has deferred them.
	Deferred *api.Effect
	// Wait is the code of what the latest waits for.
	Wait string
}

// Title says what is late, such as "3 launches of agent did not start yet".
func (l lateLaunches) Title() string {
	text := wording.Effects(l.Count, l.Bot, l.Subscription, l.Projection, l.Hook)
	if l.AtLeast {
		text = "At least " + text
	}
	if l.Deferred != nil {
		return text + " will resume later"
	}
	if l.Kind == ops.TroubleRetrying {
		return text + " failed and will be retried"
	}
	return text + " did not start yet"
}

// waitKindOf returns the kind of the effects that wait in a state.
func waitKindOf(state trigger.State) waitKind {
	s := wording.Of(&trigger.Effect{State: state, Run: &trigger.Run{State: trigger.RunNeedsInput}}).Status
	return waitKind{Class: s.Class, Word: strings.ToLower(s.Word), Title: s.Word}
}

func (c *call) waitFilter() filter { return c.filter("kind", "bot", "since", "text", "only", "person") }

func (p *Pages) attention(c *call) (*page, error) {
	if c.isMember() {
		return p.memberAttention(c)
	}
	q := c.URL.Query()
	data := &waiting{Filter: c.waitFilter(), Sinces: sinces, Chosen: make(map[string]bool), Login: c.login()}
	data.Mine = c.mine(data.Login)
	data.Except = q["except"]
	for _, action := range []string{"replay", "rerun", "discard", "release"} {
		ids := q[action]
		if slices.Contains(ids, "chosen") {
			ids = slices.Concat(q["cause"], q["launch"])
		}
		for _, id := range ids {
			data.Chosen[id] = true
		}
	}
	effects := "3"
	if data.Filter["only"] != "" {
		effects = "100"
	}
	var list ops.CauseList
	params := url.Values{"bot": {data.Filter["bot"]}, "newer_than": {data.Filter["since"]}, "text": {data.Filter["text"]}, "cause": {data.Filter["only"]}, "effects": {effects}, "shared": {"true"}}
	if _, err := c.api.Get(c.Context(), c.path("effects", "causes"), params, &list); err != nil {
		return nil, err
	}
	inbox, err := c.inbox(true)
	if err != nil {
		return nil, err
	}
	if data.Filter["person"] != "" { // causes are nobody's own, so the items stand for them
		list = ops.CauseList{}
	}
	data.titles = c.titles()
	data.fill(inbox.Items, &list)
	if len(list.Hooks)+len(list.Outbox)+len(list.Other)+len(list.Late) > 0 { // a filter hides them
		data.All.Count += len(inbox.Problems)
	}
	if kind := data.Filter["kind"]; kind == "" || kind == "failed" {
		data.Hooks = list.Hooks
		data.Outbox = list.Outbox
	}
	if data.Filter["kind"] == "" {
		data.Stranded = list.Stranded
		for _, t := range list.Other {
			if t.Kind == ops.TroubleReference && t.Subscription != "" { // its cause is the path of a field
				t.Cause = "Choose another value for “" + editor.FieldLabel(t.Cause) + "”."
			}
			data.Other = append(data.Other, otherProblem{t, wording.Capital(t.Title())})
		}
		for _, t := range list.Late {
			late := lateLaunches{Trouble: t}
			late.Subscription = data.titles.of(t.Subscription)
			late.Bot = c.called().Bot(t.Bot)
			if t.Severity == ops.SeverityInfo {
				e := c.waitOf(&api.Effect{ID: t.Effect})
				if late.Wait = e.Wait; e.Row().Deferred() {
					late.Deferred = &e.Effect
				}
			}
			listed := slices.ContainsFunc(data.Items, func(i inboxItem) bool { return i.Launch == t.Effect })
			if !listed || late.Wait != string(wording.WaitDeferred) {
				data.Late = append(data.Late, late)
			}
		}
	}
	if data.Bots, err = c.bots(); err != nil {
		return nil, err
	}
	if data.Ask, err = c.ask(data, list.Causes); err != nil {
		return nil, err
	}
	if data.Tasks, err = p.listTasks(c, c.to("attention")); err != nil {
		return nil, err
	}
	return &page{Template: "attention", Title: "Needs attention", Tab: "attention", Scripts: []string{"attention.js"}, Data: data}, nil
}

// Excepts reports whether the address leaves a launch out of its cause.
func (w *waiting) Excepts(id string) bool { return slices.Contains(w.Except, id) }

// itemsShown is how many items the page shows one by one.
const itemsShown = 50

// count adds things to a tab of the filter, and reports whether that tab is shown.
func (w *waiting) count(class string, n int, more bool) bool {
	add := func(k *waitKind) {
		k.Count += n
		k.AtLeast = k.AtLeast || more
	}
	add(&w.All)
	if i := slices.IndexFunc(w.Kinds, func(k waitKind) bool { return k.Class == class }); i >= 0 {
		add(&w.Kinds[i])
	}
	return w.Filter["kind"] == "" || w.Filter["kind"] == class
}

// fill lists one by one what a person can answer, approve or review, and the rest by cause.
func (w *waiting) fill(items []ops.InboxItem, list *ops.CauseList) {
	w.Kinds = []waitKind{
		waitKindOf(trigger.StateRunning),
		waitKindOf(trigger.StateHeld),
		{Class: toReview.Class, Title: toReview.Word},
		waitKindOf(trigger.StateFailed),
		waitKindOf(trigger.StateReconcile),
	}
	w.All.Count = len(list.Stranded)
	ofCause := make(map[string]int)
	for i := range items {
		item := newInboxItem(&items[i])
		item.Trigger = w.titles.of(item.Trigger)
		byCause := item.Kind == ops.InboxStranded || (item.Kind == ops.InboxTrouble && w.Filter["person"] == "")
		if !byCause && item.matches(w.Filter) && w.count(item.Status().Class, 1, false) {
			item.Bot = w.titles.call.called().Bot(item.Bot) // the filter has the stored name
			w.Items = append(w.Items, item)
			ofCause[item.Cause]++
		}
	}
	w.MoreItems = max(0, len(w.Items)-itemsShown)
	w.Items = w.Items[:len(w.Items)-w.MoreItems]
	opened := false
	for i := range list.Causes {
		cause := &list.Causes[i]
		asks := cause.State == trigger.StateHeld && cause.Reason.AsksPerson()
		if asks && ofCause[cause.ID] > 1 {
			w.Holds = append(w.Holds, waitCause{EffectCause: *cause, Title: w.causeTitle(cause)})
		}
		if asks || cause.State == trigger.StateRunning {
			continue
		}
		kind := waitKindOf(cause.State)
		if !w.count(kind.Class, cause.Count, cause.AtLeast) {
			continue
		}
		if cause.State == trigger.StateFailed && cause.Hook == "" {
			w.Failed += cause.Count
		}
		kind.Count, kind.AtLeast = cause.Count, cause.AtLeast
		// Of the long lists, the first is open.
		open := w.Filter["only"] != "" || cause.Count <= fewLaunches || (!opened && cause.State == trigger.StateFailed)
		opened = opened || (cause.State == trigger.StateFailed && cause.Count > fewLaunches)
		thing := "launch"
		if cause.Hook != "" {
			thing = "change"
		}
		w.Causes = append(w.Causes, waitCause{
			EffectCause: *cause, Thing: thing, Class: kind.Class, Word: kind.Number() + " " + kind.Word, Title: w.causeTitle(cause), Rest: cause.Count - len(cause.Effects), Open: open,
			Failure: failureOf(list, cause),
		})
	}
}

// causeTitle says why effects wait, as a heading.
func (w *waiting) causeTitle(cause *ops.EffectCause) string {
	shown := *cause
	shown.Subscription = w.titles.of(cause.Subscription)
	shown.Bot = w.titles.call.called().Bot(cause.Bot)
	shown.Triggers = strings.Join(w.titles.ofEach(strings.Split(cause.Triggers, ", ")), ", ")
	if cause.State == trigger.StateHeld {
		return shown.Subscription + ": " + listing.HoldText(cause.Reason)
	}
	return causeTitle(&shown)
}

// fewLaunches is the size up to which a cause lists its cards without being expanded.
const fewLaunches = 5

// Summary says how much waits.
func (w *waiting) Summary() string {
	if len(w.Causes) == 0 {
		return ""
	}
	var held []string
	for _, thing := range []string{"launch", "change"} {
		n, more := 0, ""
		for i := range w.Causes {
			if c := &w.Causes[i]; c.Thing == thing {
				if n += c.Count; c.AtLeast {
					more = "at least "
				}
			}
		}
		if n > 0 {
			held = append(held, more+wording.Plural(n, thing))
		}
	}
	verb := " block "
	if len(w.Causes) == 1 {
		verb = " blocks "
	}
	return wording.Plural(len(w.Causes), "cause") + verb + strings.Join(held, " and ") + "."
}

// Number returns the number, with a plus if there may be more.
func (k waitKind) Number() string { return atLeast(k.Count, k.AtLeast) }
