package web

import (
	"cmp"
	"html/template"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// logEntry is a change of a card as the panel shows it, with what came of it.
type logEntry struct {
	Who  template.HTML // the picture
	Did  template.HTML
	At   time.Time
	Came []came
	// More is the address of the page with the whole comment, if that is cut.
	More string
}

// came is one line of what came of a change.
type came struct {
	Class, Icon string
	What        template.HTML
	// Steps are the lines below, such as the progress of a run.
	Steps []template.HTML
	Facts []wording.Fact
	// Of is the bot, if the line is an entry of its own, at the time At.
	Of string
	At time.Time
	// Effect is set if the line offers to do something with the launch.
	Effect *api.Effect
}

// Now reports whether the line is of something that goes on or needs a person.
func (l came) Now() bool { return strings.HasPrefix(l.Class, "now") }

// readLog reads a page of what happened to the card.
func (d *cardPage) readLog(c *call) error {
	query := c.URL.Query()
	var log api.Page[api.TimelineEntry]
	if _, err := c.api.Get(c.Context(), c.cardPath("timeline"), url.Values{"after": {query.Get("after")}}, &log); err != nil {
		return err
	}
	if log.Next != "" {
		d.Older = d.At + "?after=" + url.QueryEscape(log.Next) + "#log"
	}
	d.openWhy(log.Items)
	t := &told{d, c, make(map[string]*api.Subscription), d.questions(log.Items)}
	for i := range d.triggers {
		t.triggers[d.triggers[i].Name] = &d.triggers[i]
	}
	d.Work = t.currentWork()
	for i := range slices.Backward(log.Items) {
		e := &log.Items[i]
		out := t.entry(e)
		if e.Comment != nil && e.Comment.URL != "" && strings.HasSuffix(e.Comment.Text, "…") {
			out.More = e.Comment.URL // the card may have only an excerpt
		} else if e.Comment != nil && e.Comment.Cut {
			if query.Get("comment") != e.Comment.ID {
				q := url.Values{"after": {query.Get("after")}, "comment": {e.Comment.ID}}
				out.More = d.At + "?" + q.Encode() + "#log"
			} else {
				var whole api.Comment
				if _, err := c.api.Get(c.Context(), c.cardPath("comments", e.Comment.ID), nil, &whole); err != nil {
					return err
				}
				e.Comment.Text = whole.Body
				out = t.entry(e)
			}
		}
		d.Log = append(d.Log, out)
	}
	d.Log = inOrderOfTime(d.Log)
	return nil
}

// inOrderOfTime takes entries, oldest first, and returns them newest first. What became of a launch later, such
// as its result or a retry, becomes an entry at its own time.
func inOrderOfTime(entries []logEntry) []logEntry {
	var later []logEntry
	for i := range entries {
		e := &entries[i]
		e.Came = slices.DeleteFunc(e.Came, func(line came) bool {
			if line.Of != "" {
				at := slices.MaxFunc([]time.Time{line.At, e.At}, time.Time.Compare)
				later = append(later, logEntry{Who: robot(line.Of), Did: phrase{strong(line.Of)}.html(), At: at, Came: []came{line}})
			}
			return line.Of != ""
		})
	}
	slices.Reverse(entries)
	for _, e := range later {
		entries = slices.Insert(entries, slices.IndexFunc(entries, func(o logEntry) bool { return !o.At.After(e.At) }), e)
	}
	return entries
}

// told has what the words of the log need.
type told struct {
	*cardPage
	call     *call
	triggers map[string]*api.Subscription
	// questions has the line that says what a comment answered, by the comment's id.
	questions map[string][]came
}

// questions returns the answered questions of the launches that the page knows, by the answer's id.
func (d *cardPage) questions(log []api.TimelineEntry) map[string][]came {
	launches := make(map[string]*api.Effect)
	for _, e := range d.launches {
		launches[e.ID] = e
	}
	for i := range log {
		for j := range log[i].Effects {
			launches[log[i].Effects[j].ID] = &log[i].Effects[j].Effect
		}
	}
	found := make(map[string][]came)
	for _, id := range slices.Sorted(maps.Keys(launches)) {
		for _, answer := range launches[id].Row().Answers() {
			what := phrase{strong(d.titles.inRow(launches[id]).Bot), " had asked: ", quoted(message(answer.Question))}
			if answer.Confirms {
				what = foldedRequest(&answer)
			}
			found[answer.ID] = append(found[answer.ID], came{Icon: "asks", What: what.html()})
		}
	}
	return found
}

// source returns the name of the card's tracker.
func (t *told) source() string {
	if t.cardPage != nil && t.Key != "" {
		return "the application"
	}
	if t.cardPage == nil || t.External == nil {
		return tracker.ProviderTitle("")
	}
	return t.External.Tracker()
}

// hostOf names the service that an entry's notices are about. Only GitHub has check runs and workflow runs.
func (t *told) hostOf(e *api.TimelineEntry) string {
	switch host := trigger.HostOf(cmp.Or(e.Notices[0].PullRequest, e.Notices[0].URL)); {
	case e.Kind == tracker.KindCheckRun, e.Kind == tracker.KindWorkflowRun, host == trigger.HostOf(trigger.GitHubServer):
		return "GitHub"
	case t.cardPage != nil && t.External != nil && host == trigger.HostOf(t.External.URL):
		return t.source()
	default:
		return host
	}
}

func (t *told) entry(e *api.TimelineEntry) logEntry {
	name := actorOf(t.shown(e))
	out := logEntry{Who: avatar(name), At: e.At, Did: append(phrase{strong(name), " "}, t.did(e)...).html()}
	if e.Actor.Kind != tracker.ActorHuman {
		out.Who = robot(name)
	}
	if len(e.Notices) > 0 && namesHost(e) {
		host := t.hostOf(e)
		out.Who = robot(host)
		out.Did = append(phrase{strong(host), " "}, t.did(e)...).html()
	}
	if e.Kind == tracker.KindImported {
		out.Who, out.Did = robot(t.source()), phrase{"Imported from " + t.source()}.html()
		if e.FromColumn != "" || e.ToColumn == "" { // the card existed before
			out.Did = phrase{"Updated to match " + t.source()}.html()
		}
	}
	if e.Comment != nil {
		out.Came = slices.Clone(t.questions[e.Comment.ID])
	}
	for i := range e.Effects {
		out.Came = append(out.Came, t.launch(&e.Effects[i])...)
	}
	out.Came = append(out.Came, boardOnlyLines(e.Write)...)
	if len(e.Missing) > 0 {
		out.Came = append(out.Came, came{Class: "waits", Icon: "waits", What: append(phrase{"Nothing started: "}, t.missing(e.Missing)...).html()})
	}
	return out
}

func (t *told) did(e *api.TimelineEntry) phrase {
	return did(t.shown(e), func(id string) strong { return strong(t.namesAt(e).Column(id)) })
}

// namesAt returns the names of the board on which a change has left the card.
func (t *told) namesAt(e *api.TimelineEntry) display.Names {
	return t.Names.Other(cmp.Or(e.Board, t.Board))
}

// shown returns a copy of a change with display names.
func (t *told) shown(e *api.TimelineEntry) *ops.TimelineEntry {
	return t.titles.inChange(namedChange(&e.TimelineEntry, t.namesAt(e)))
}

// actorOf returns the subject of the sentence about an entry.
func actorOf(e *ops.TimelineEntry) string {
	switch {
	case e.Report != nil && e.Report.Bot != "":
		return e.Report.Bot
	case trigger.IsEffectEvent(e.Kind):
		return "triggerd"
	case e.Actor.ID == "token:first": // the name that serve gives its first token reads as an adverb
		return "first (API token)"
	}
	return cmp.Or(e.Actor.Name, who(tracker.NameOf(e.Actor.ID)))
}

// did says what somebody did with a card. column returns the name of a column.
func did(e *ops.TimelineEntry, column func(id string) strong) phrase {
	names := func(list []string) phrase {
		if e.Kind == tracker.KindAssigned || e.Kind == tracker.KindUnassigned {
			return join(people(list), "and")
		}
		return join(each(list, func(l string) label { return label{text: l} }), "and")
	}
	switch {
	case len(e.Refused) > 0:
		return phrase{wording.Refused(e.Refused) + ": ", acted(e, column)}
	case e.Action != nil && e.Action.Undoes != "":
		return undid(e, column)
	case e.Action != nil, len(e.Also) > 0, e.Lock != "" && e.Kind == tracker.KindPlanningChanged:
		return acted(e, column)
	case e.Ran != "" && e.Kind != trigger.KindTimerStarted:
		return phrase{"started ", strong(e.Ran), " manually"}
	case e.Comment != nil:
		if e.Comment.Outsider {
			return phrase{"commented as an outsider: ", quoted(commentText(e.Comment))}
		}
		return phrase{"commented: ", quoted(commentText(e.Comment))}
	case e.Report != nil && e.Report.Bot != "":
		return phrase{wording.Reported(e.Kind, "").Bot}
	case trigger.IsEffectEvent(e.Kind):
		return phrase{"reported a failure"}
	case trigger.IsCustomKind(e.Kind):
		return phrase{"sent the event ", code(e.Kind)}
	case len(e.Notices) > 0:
		return noticeWords(e.Kind, e.Notices)
	case e.Kind == tracker.KindCreated && e.PullRequest:
		return phrase{"opened the pull request"}
	case e.Kind == tracker.KindCreated && e.Actor.Via != "" && e.Actor.Via != tracker.ViaApplication:
		return phrase{"opened the issue"}
	case e.Kind == tracker.KindEdited && e.Due != "":
		return rescheduled(e)
	case e.Kind == tracker.KindEdited && e.AlsoBody:
		return phrase{"renamed it to “" + e.Title + "” and edited the description"}
	case e.Kind == tracker.KindEdited && e.Title != "":
		return phrase{"renamed it to “" + e.Title + "”"}
	case e.Kind == tracker.KindLabeled && len(e.Removed) > 0:
		return phrase{"added ", names(e.Added), " and removed ", names(e.Removed)}
	}
	parts := map[string]phrase{"from": {string(column(e.FromColumn))}, "to": {column(e.ToColumn)}, "added": names(e.Added), "removed": names(e.Removed)}
	if e.FromBoard != "" {
		parts["from"] = phrase{wording.Place(e.FromColumn, e.FromBoard)} // column knows only the card's present board
	}
	var out phrase
	for piece := range strings.SplitSeq(cmp.Or(wording.ChangeOf(e.Kind, e.FromColumn).Actor, "changed it"), "}") {
		text, name, _ := strings.Cut(piece, "{")
		out = append(out, text, parts[name])
	}
	return out
}

// acted says what an action or an edit did with a card, which may be several things.
func acted(e *ops.TimelineEntry, column func(id string) strong) phrase {
	var parts []phrase
	for _, c := range append([]ops.TimelineChange{{Kind: e.Kind, Added: e.Added, Removed: e.Removed}}, e.Also...) {
		if c.Kind == tracker.KindPlanningChanged && e.Lock != "" {
			continue
		}
		one := ops.TimelineEntry{EventBrief: ops.EventBrief{Kind: c.Kind}, FromColumn: e.FromColumn, ToColumn: e.ToColumn, Added: c.Added, Removed: c.Removed}
		one.Actor = e.Actor
		one.FromBoard = e.FromBoard
		one.PullRequest = e.PullRequest
		one.Title = e.Title
		one.AlsoBody = e.AlsoBody
		one.Due = e.Due
		one.DueOnly = e.DueOnly
		switch c.Kind {
		case tracker.KindCommented:
			one.Comment = e.Comment
		case tracker.KindLabeled:
			one.Removed = nil // they are a change of their own
		}
		parts = append(parts, did(&one, column))
	}
	if e.Lock != "" {
		parts = append(parts, phrase{wording.ChangedLock(e.Lock)})
	}
	return join(parts, "and")
}

// action tells of an action's row. One of `then` that was applied has its own entry in the log.
func (t *told) action(e *api.Effect) []came {
	subject := phrase{strong(t.titles.of(e.Subscription))}
	if e.Job() == trigger.JobThen {
		subject = append(subject, ", "+wording.Moments[e.Then])
	}
	line := came{Class: "waits", Icon: "waits", What: append(subject, ": ", timed(clause(e))).html()}
	switch s := stateOf(e); {
	case e.Outcome == trigger.OutcomeApplied && e.Job() == trigger.JobThen:
		return nil
	case e.Outcome == trigger.OutcomeApplied:
		line.Class = ""
		line.Icon = "trigger"
	case !e.State.Over():
		line.Class = "now " + s.Class
		line.Icon = s.Class
		line.Effect = e
	}
	return []came{line}
}

// missing says what kept triggers from starting.
func (t *told) missing(list []ops.Missing) phrase {
	var none, others []phrase
	for _, m := range list {
		required := ""
		if sub := t.triggers[m.Subscription]; sub != nil {
			required = t.words.Rule(&sub.SubscriptionSpec).Needed(&m.Condition)
		}
		if m.Bot == "" || t.call.isMember() {
			m.Bot = t.titles.of(m.Subscription)
		}
		switch {
		case len(m.Lacks) == 1:
			none = append(none, phrase{"no ", label{text: t.Names.Label(m.Lacks[0])}})
		case required != "":
			others = append(others, phrase{strong(m.Bot), " starts only if " + required})
		default:
			others = append(others, phrase{"for ", strong(m.Bot), ", " + m.Short})
		}
	}
	if len(none) > 0 {
		others = append([]phrase{{"it has ", join(none[:min(len(none), 4)], "and")}}, others...)
	}
	return join(others[:min(len(others), 3)], "and")
}

// launch tells of a launch: what fired, how it was started, and what became of it.
func (t *told) launch(e *api.TimelineEffect) (out []came) {
	switch job := e.Job(); {
	case slices.Contains(t.replaced, e.ID):
		return []came{{Class: "waits", Icon: "waits", What: phrase{strong(t.titles.of(e.Subscription)), " " + replacedWords(e.ForMember)}.html()}}
	case job.IsAction() && t.leads(e.ID):
		return nil
	case job.IsAction():
		return t.action(&e.Effect)
	case e.Hook != "":
		return wrote(&e.Effect, t.source())
	case job == trigger.JobProjection:
		return []came{{Icon: "arrow", What: phrase{strong(e.Projection), ": ", latestWords(&e.Effect)}.html()}}
	case job == trigger.JobEvent:
		return []came{{Class: "now failed", Icon: "failed", What: phrase{strong("This change could not be processed")}.html(), Effect: &e.Effect}}
	}
	to := func(kind, name string) template.HTML {
		text := t.call.called().Bot(name)
		if kind == "triggers" {
			text = t.titles.of(name)
		}
		return template.HTML(`<a href="` + template.HTMLEscapeString(t.call.to(kind, name)) + `">` + isolated(template.HTMLEscapeString(text)) + `</a>`) //nolint:gosec // escaped
	}
	if isTimer(&e.Effect) {
		line := t.outcome(&e.Effect)
		will := phrase{" will launch ", to("bots", e.Bot)}
		if e.ForMember {
			will = phrase{" will fire"}
		}
		line.What = phrase{to("triggers", e.Subscription), will, ". ", latestWords(&e.Effect)}.html()
		return []came{line}
	}
	bot := t.call.called().Bot(e.Bot)
	fires := phrase{to("triggers", e.Subscription), " fired"}
	if e.Consumed {
		fires = append(fires, " and consumed ", join(each(t.Names.Labels(e.Consume), spentLabel), "and"))
	}
	launched := e.AcceptedAt != nil || e.Outcome.Launched()
	if launched && len(e.Errors) == 0 && !e.Consumed && !e.ForMember {
		fires = append(fires, " and launched ", to("bots", e.Bot))
	}
	out = []came{{Icon: "trigger", What: fires.html()}}
	if launched && (len(e.Errors) > 0 || e.Consumed) {
		line := phrase{"Launched ", to("bots", e.Bot)}
		if e.ForMember {
			line = phrase{"Sent"}
		}
		if n := len(e.Errors); n > 0 {
			last := &e.Errors[n-1]
			line = append(line, " on attempt ", last.Attempt+1, ". The previous attempt failed: ", timed(last.Text()))
		}
		sent := came{Icon: "send", What: line.html()}
		if e.AcceptedAt != nil && (len(e.Errors) > 0 || e.Generation > 0) {
			sent.Of = bot
			sent.At = *e.AcceptedAt
		}
		out = append(out, sent)
	}
	out = append(out, earlierResults(t.titles.inRow(&e.Effect))...)
	if d := e.Decided; d != nil && d.Action != trigger.ActionDiscard { // the outcome says that
		out = append(out, came{Icon: "arrow", What: phrase{strong(cmp.Or(d.ByName, who(d.By))), " " + wording.ActionFor(d.Action, e.ForMember).Past}.html(), Of: bot, At: d.At})
	}
	if t.leads(e.ID) {
		return out
	}
	outcome := t.outcome(&e.Effect)
	if launched || e.Decided != nil {
		outcome.Of = bot
	}
	return append(out, outcome)
}

// outcome says how a launch is, or how it ended.
func (t *told) outcome(e *api.Effect) came {
	s, latest := stateOf(e), latestWords(e)
	line := came{Class: "now " + s.Class, Icon: s.Class, At: *cmp.Or(e.DoneAt, &e.UpdatedAt), Effect: e, Facts: t.runFacts(e)}
	words := phrase{strong(s.Word)}
	switch {
	case e.RunnerAbsent:
		words = append(words, ": ", latest)
		line.At = e.Run.RunnerAt
	case e.State == trigger.StateRunning:
		if s.Class == "running" && e.AcceptedAt != nil {
			words = phrase{strong("Running"), " for ", since(e.AcceptedAt)}
		}
		for _, l := range e.Run.Progress[max(0, len(e.Run.Progress)-3):] {
			line.Steps = append(line.Steps, linked(progressLine(e.Run, l.Text)).html())
		}
		if s.Class == "asks" {
			line.Steps = nil
			words = phrase{strong("Needs input: "), quoted(message(e.Run.Text))}
		}
		if e.Left != nil && e.Left.Stops {
			line.Steps = append(line.Steps, latest.html())
		} else if !e.Run.StopAt.IsZero() {
			line.Steps = append(line.Steps, phrase{t.call.who(e.Run.StopBy), " asked it to stop"}.html())
		}
		line.At = e.Run.HeardAt
	case e.State == trigger.StateFailed:
		if text := result(e); text != "" && text != e.Run.Text {
			words = append(words, ": ", quoted(message(text)))
		} else {
			line.Steps = []template.HTML{latest.html()}
		}
		if e.MadeGoodBy != "" { // no retry is offered
			line.Class = ""
			line.Effect = nil
		}
	case !e.State.Over():
		if wording.Delayed(e.Row()) {
			latest = phrase{t.call.waitWords(e.WaitsFor.Code, wording.WaitOf(e.Row()).String())}
		}
		words = append(words, ": ", latest)
	case e.State == trigger.StateDiscarded, !e.Outcome.Launched(), e.Outcome == trigger.OutcomeStopped && e.Left != nil:
		line.Class, line.Effect = s.Class, nil
		words = phrase{s.Word, ": ", clause(e)}
	default:
		line.Class = ""
		words = phrase{s.Word}
		if spent := tookOf(e); spent != "" {
			words = append(words, " after ", spent)
		}
		if e.Run != nil && e.Run.Text != "" {
			words = append(words, ": ", quoted(message(e.Run.FullText())))
		}
	}
	line.What = words.html()
	return line
}
