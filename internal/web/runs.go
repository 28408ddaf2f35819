package web

import (
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (p *Pages) runRoutes() {
	p.get("/w/{tenant}/runs", p.runs)
	p.get("/w/{tenant}/runs/{effect}", p.run)
	p.act("/w/{tenant}/runs/{effect}/answer", p.runAnswer)
	p.act("/w/{tenant}/runs/{effect}/{action}", p.runAct)
}

// tookOf says how long a run takes, or took.
func tookOf(e *api.Effect) template.HTML {
	switch run := e.Run; {
	case e.AcceptedAt == nil:
	case e.State == trigger.StateRunning:
		return since(e.AcceptedAt)
	case run != nil && len(run.Steps) > 0 && run.Ended():
		return template.HTML(wording.Span(run.Steps[len(run.Steps)-1].At.Sub(*e.AcceptedAt))) //nolint:gosec // digits
	}
	return ""
}

// runPage is the data of a run's page.
type runPage struct {
	*api.EffectDetail
	Short string
	About string // what the run is of
	// Trigger is what pages call its trigger.
	Trigger string
	// HasTrigger and HasBot are false once those are deleted.
	HasTrigger, HasBot bool
	Log                []logItem
	// Now is what an agent has last begun, which its log has only once that has ended.
	Now      string
	Happened []happened
	Facts    []wording.Fact
	Change   template.HTML
	// Request is the request as text, and Curl the command that sends it.
	Request, Curl string
	// Requests are the recorded ones, the latest first.
	Requests []recordedRequest
	// Remedy leads to where a person can end the wait.
	Remedy *fix
}

// Result says how the launch has ended, or why it needs a person.
func (d *runPage) Result() template.HTML {
	switch text := result(&d.Effect); {
	case d.State == trigger.StateDone && text != "":
		return flowing(message(text))
	case d.State == trigger.StateFailed && text != "" && text != d.Run.Text:
		return phrase{"The run failed: ", flowing(message(text))}.html()
	case d.State.Live(), d.State == trigger.StateRunning, d.State == trigger.StateWaiting:
		return ""
	}
	return latest(&d.Effect)
}

// happened is a line of a run's page.
type happened struct {
	Class string
	What  phrase
	At    time.Time
}

// HTML returns the line's text.
func (h happened) HTML() template.HTML { return h.What.html() }

func (p *Pages) run(c *call) (*page, error) {
	var e api.EffectDetail
	if _, err := c.api.Get(c.Context(), c.path("effects", c.PathValue("effect")), nil, &e); err != nil {
		return nil, err
	}
	names := c.names().On(e.Event.BoardID)
	e.Consume = names.Labels(e.Consume)
	nameDeciders(&e, c)
	titles := c.titles()
	shown := titles.inRow(&e.Effect)
	data := &runPage{
		EffectDetail: &e, Short: trigger.ShortID(e.ID), About: runOf(shown), Trigger: shown.Subscription, Change: changeWords(&e, names, titles).html(),
	}
	entries := runlog.Parse(e.Output)
	ofAgent := runlog.OfAgent(entries)
	data.Log = logItems(entries)
	if ofAgent && e.State == trigger.StateRunning && e.Row().Question() == "" {
		data.Now = e.Row().LatestRun().Text
	}
	data.Facts = wording.RunDetails(e.Run)
	data.Happened = append(attempts(&e), progress(&e, ofAgent)...)
	slices.SortStableFunc(data.Happened, func(a, b happened) int { return a.At.Compare(b.At) })
	if e.Request != nil {
		data.Request = requestText(e.Request)
	}
	if e.Request != nil && !c.isMember() {
		data.Curl = curl(e.Request)
	}
	data.Requests = requestsOf(e.Exchanges)
	data.Remedy = c.remedy(cmp.Or(e.Wait, string(e.Reason)), &e.Effect)
	data.dropDeadLinks(c)
	title := c.inWords(data.About, "Run")
	if e.Card != "" {
		title += " on " + cardNumber(c.cardName(e.Card))
	}
	return &page{Template: "run", Title: title, Tab: "runs", Data: data}, nil
}

// dropDeadLinks keeps the page from linking to a trigger or a bot that has no page.
func (d *runPage) dropDeadLinks(c *call) {
	var s api.Subscription
	d.HasTrigger = c.exists("subscriptions", d.Subscription, &s) && !c.hides(&s)
	d.HasBot = c.exists("bots", d.Bot, &api.Bot{})
	if d.Remedy == nil {
		return
	}
	toDeletedTrigger := !d.HasTrigger && d.Remedy.To == c.to("triggers", d.Subscription)
	toDeletedBot := !d.HasBot && strings.HasPrefix(d.Remedy.To, c.to("bots", d.Bot))
	if toDeletedTrigger || toDeletedBot {
		d.Remedy = nil
	}
}

// exists reads a resource of the tenant, and reports whether that has worked.
// exists reads a resource, and reports whether the visitor has a page for it. After an error that does not tell, such as
// an outage, it assumes so.
func (c *call) exists(list, name string, resource any) bool {
	if name == "" {
		return false
	}
	_, err := c.api.Get(c.Context(), c.path(list, name), nil, resource)
	return !isStatus(err, http.StatusNotFound) && !isStatus(err, http.StatusForbidden)
}

// nameDeciders replaces those who have decided about a launch by their display names.
func nameDeciders(e *api.EffectDetail, c *call) {
	named := func(by string) string { return "token:" + c.who(by) } // as who expects it
	for i := range e.History {
		e.History[i].By = named(e.History[i].By)
	}
	if e.Run != nil && e.Run.StopBy != "" {
		e.Run.StopBy = named(e.Run.StopBy)
	}
}

// runOf names what acts: a bot, or what follows the card elsewhere.
func runOf(e *api.Effect) string {
	switch {
	case e.Job().IsAction():
		return "An action of " + e.Subscription
	case e.Hook != "":
		return "The connection " + e.Hook
	}
	return cmp.Or(e.Bot, e.Projection, "A change")
}

// progress returns what the bot said about its run, without what its log has too: an agent's has all progress and questions.
func progress(e *api.EffectDetail, ofAgent bool) (out []happened) {
	if e.Run == nil {
		return nil
	}
	for _, line := range e.Run.Progress {
		out = append(out, happened{"", phrase{linked(line.Text)}, line.At})
	}
	words := map[trigger.RunState]wording.Status{
		trigger.RunNeedsInput: wording.NeedsInput, trigger.RunSucceeded: wording.Done, trigger.RunFailed: wording.Failed,
		trigger.RunStopped: wording.Stopped, trigger.RunLost: wording.Lost, trigger.RunRetried: wording.Retried,
		trigger.RunDeferred: wording.Deferred,
	}
	for _, step := range e.Run.Steps {
		w, ok := words[step.State]
		if !ok || (ofAgent && step.State == trigger.RunNeedsInput) {
			continue
		}
		text := phrase{strong(w.Word)}
		if summary := wording.StepText(e.Run, &step); summary != "" {
			text = append(text, ": ", linked(summary))
		}
		if i := lineOf(e.Run.Progress, step.Text); i >= 0 { // the same line, with its state
			out[i].Class, out[i].What = w.Class, text
			continue
		}
		out = append(out, happened{w.Class, text, step.At})
	}
	output := strings.Join(strings.Fields(e.Output), " ")
	for i, line := range slices.Backward(e.Run.Progress) {
		text := strings.Join(strings.Fields(strings.TrimSuffix(line.Text, "…")), " ")
		if inLog := ofAgent || strings.Contains(output, text); inLog && out[i].Class == "" {
			out = slices.Delete(out, i, i+1)
		}
	}
	for _, reply := range e.Run.Replies {
		text := phrase{strong(reply.By), " wrote: ", flowing(message(reply.Text))}
		switch {
		case ofAgent && reply.Permission != "":
			text = foldedRequest(&reply)
		case ofAgent && reply.Question != "":
			text = phrase{coded(wording.QuestionLine(reply.Question, false)), " ", strong(wording.Settled(&reply))}
		case reply.Question != "":
			text = append(text, template.HTML(`<div class="soft">`), strings.TrimLeft(wording.Decided(&reply)+" In answer to: ", " "), quoted(message(reply.Question)), template.HTML(`</div>`))
		}
		out = append(out, happened{"note", text, reply.At})
	}
	if e.Left != nil && e.Left.Stops {
		out = append(out, happened{"stopped", phrase{wording.Left(e.Row()) + ", which stops the run"}, e.Left.At})
	} else if e.Run.StopBy != "" {
		out = append(out, happened{"stopped", phrase{strong(who(e.Run.StopBy)), " asked it to stop"}, e.Run.StopAt})
	}
	return out
}

// lineOf returns the index of the last line of progress that has a text, which may be cut; -1 if none has.
func lineOf(lines []trigger.RunLine, text string) int {
	for i, line := range slices.Backward(lines) {
		if start, cut := strings.CutSuffix(line.Text, "…"); line.Text == text || (cut && strings.HasPrefix(text, start)) {
			return i
		}
	}
	return -1
}

// attempts returns how the launch was tried, and what people did about it.
func attempts(e *api.EffectDetail) (out []happened) {
	started := "Started"
	if e.ForMember {
		started = "Sent"
	}
	for i := range e.Errors {
		a := &e.Errors[i]
		text := phrase{strong(fmt.Sprintf("Attempt %d", a.Attempt)), ": ", timed(a.Text())}
		if a.TookMS > 0 {
			text = append(text, ", after "+wording.Span(time.Duration(a.TookMS)*time.Millisecond))
		}
		out = append(out, happened{"waits", text, a.At})
	}
	for _, h := range e.History {
		text := phrase{strong(who(h.By)), " " + wording.ActionFor(h.Action, e.ForMember).Past}
		if h.Note != "" {
			text = append(text, ": “"+h.Note+"”")
		}
		out = append(out, happened{"stopped", text, h.At})
	}
	generation := -1
	for _, step := range e.Row().LatestRun().Steps {
		isEarlier := step.Generation < e.Generation || e.AcceptedAt == nil
		if step.Generation != generation && isEarlier {
			out = append(out, happened{"done", phrase{strong(started)}, step.At})
		}
		generation = step.Generation
	}
	if e.AcceptedAt != nil {
		text := phrase{strong(started)}
		if e.Attempts > 1 {
			text = append(text, fmt.Sprintf(" on attempt %d", e.Attempts))
		}
		out = append(out, happened{"done", text, *e.AcceptedAt})
	}
	return out
}

// routeOf returns the last segment of the route that takes a decision.
func routeOf(action trigger.Action) string {
	switch action {
	case trigger.ActionConfirm:
		return "confirmed"
	case trigger.ActionForce:
		return "send-again"
	}
	return string(action)
}

// runAct does something with one launch. The forms are on several pages, and lead back there.
func (p *Pages) runAct(c *call) (string, error) {
	effect, action := c.PathValue("effect"), c.PathValue("action")
	var decided api.Effect
	path := c.path("effects", effect, action)
	known := slices.IndexFunc(trigger.Actions(), func(a trigger.Action) bool { return routeOf(a) == action })
	if known < 0 && action != "stop" {
		return "", &client.Error{Status: http.StatusNotFound, Problem: true, Detail: httpcall.NotFound}
	}
	switch action {
	case "stop":
		var out api.Stopped
		if err := c.api.Post(c.Context(), path, api.NoteBody{Note: c.PostForm.Get("note")}, &out); err != nil {
			return "", err
		}
		switch {
		case out.State.Over():
			c.say("The run of " + c.called().BotMention(out.Bot) + " was stopped.")
		case out.Told:
			c.say(c.botAtStart(out.Bot) + " was asked to stop.")
		default:
			c.say(c.botAtStart(out.Bot) + " will be asked to stop when it next reports.")
		}
		return "", nil
	case "confirmed", "send-again":
		body := api.ResolveBody{As: strings.ReplaceAll(action, "-", "_"), Note: c.PostForm.Get("note")}
		if action == "send-again" {
			at, err := time.Parse(time.RFC3339Nano, c.PostForm.Get("started"))
			if err == nil {
				body.StartedAt = &at
			}
			body.Confirm = true
		}
		if err := c.api.Post(c.Context(), c.path("effects", effect, "resolve"), body, &decided); err != nil {
			return "", err
		}
	default:
		request := client.Request{Method: http.MethodPost, Path: path, Body: api.NoteBody{Note: c.PostForm.Get("note")}}
		if rev := c.PostForm.Get("card_rev"); rev != "" && action == "release" {
			request.Query = url.Values{"card_rev": {rev}}
		}
		if _, err := c.api.Do(c.Context(), request, &decided); err != nil {
			return "", err
		}
	}
	c.say(resultOf(trigger.Actions()[known], &decided))
	if why := c.whyQueued(&decided); why != "" {
		c.said.Text += " It waits, because " + why + "."
	}
	return "", nil
}
