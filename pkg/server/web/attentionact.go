package web

import (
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
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// ask is the panel that says what an action would do, before it does it.
type ask struct {
	Action trigger.Action
	// Of is the cause, if there is one alone, and Bot the bot that all launches go to.
	Of, Bot string
	Bulk    api.Bulk
	// Writes says that it is about changes for GitHub, and not about launches.
	Writes bool
	// First is the launch that was tried first.
	First *api.Effect
	// Back is the address of the page without the panel.
	Back string
}

// Count is how many launches there are, also those that are left out.
func (a *ask) Count() int { return a.Bulk.Count + a.Bulk.LeftOut }

// OneFirst reports whether to suggest that one launch is tried before the others: until one has started.
func (a *ask) OneFirst() bool {
	return a.Action == trigger.ActionReplay && (a.First == nil || a.First.State == trigger.StateFailed)
}

// Waits reports whether the launch that was tried first has no result yet.
func (a *ask) Waits() bool { return a.First != nil && a.First.State.Live() }

// FirstID is the launch to try first.
func (a *ask) FirstID() string { return a.Bulk.Sample[0] }

// Others is how many launches follow the first.
func (a *ask) Others() int { return a.Bulk.Count - 1 }

// Minutes says how long five launches a minute take.
func (a *ask) Minutes() string { return wording.Span(time.Duration(a.Bulk.Count-1) * time.Minute / 5) }

// MoreLeftOut is how many launches are left out that are not listed.
func (a *ask) MoreLeftOut() int { return a.Bulk.LeftOut - len(a.Bulk.LeftOutSample) }

// BudgetWarning says how many launches exceed a budget.
func (a *ask) BudgetWarning() string { return wording.BulkExceedsBudget(a.Bulk.ExceedsBudget) }

// Title asks the question that the panel answers.
func (a *ask) Title() string {
	if a.Bulk.Count == 0 {
		return "Nothing to do"
	}
	title := wording.Actions[a.Action].Label + " " + wording.Plural(a.Bulk.Count, thingOf(&a.Bulk))
	if a.Bot != "" {
		title += " of " + a.Bot
	}
	return title
}

// wanted returns what the visitor wants to do, and with what: all failed launches if nothing is
// chosen. body is nil if the address asks for nothing.
func (c *call) wanted(list []ops.EffectCause) (body *api.BulkBody, of []ops.EffectCause) {
	q, f := c.URL.Query(), c.waitFilter()
	for _, action := range []trigger.Action{trigger.ActionReplay, trigger.ActionDiscard, trigger.ActionRelease} {
		what := q.Get(string(action))
		if what == "" {
			continue
		}
		body = &api.BulkBody{Action: string(action), Text: f["text"], Matching: action == trigger.ActionReplay}
		body.Filter = api.BulkFilter{State: string(trigger.StateFailed), Bot: f["bot"], NewerThan: f["since"]}
		causes := []string{what}
		if what == "chosen" {
			causes, body.IDs = q["cause"], q["launch"]
		}
		for i := range list {
			cause := &list[i]
			all := len(causes)+len(body.IDs) == 0 && cause.State == trigger.StateFailed && cause.Hook == ""
			if !all && !slices.Contains(causes, cause.ID) {
				continue
			}
			of = append(of, *cause)
			body.Filter.State, body.Causes = string(cause.State), append(body.Causes, cause.ID)
		}
		if len(body.Causes)+len(body.IDs) == 0 { // it is over: an empty list would mean all
			body.Causes = []string{"0"}
		}
		return body, of
	}
	return nil, nil
}

func (c *call) ask(data *waiting, list []ops.EffectCause) (*ask, error) {
	body, of := c.wanted(list)
	if body == nil || !c.canEdit() {
		return nil, nil
	}
	a := &ask{Action: trigger.Action(body.Action), Back: data.Filter.With("", "")}
	if len(of) == 1 && len(body.IDs) == 0 {
		a.Of, a.Writes = data.causeTitle(&of[0]), of[0].Hook != ""
	}
	for i := range of {
		if a.Bot = of[i].Bot; a.Bot != of[0].Bot {
			a.Bot = ""
			break
		}
	}
	if len(body.IDs) > 0 {
		a.Bot = ""
	}
	if _, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPost, Path: c.path("effects", "bulk", "dry-run"), Body: body, Reads: true}, &a.Bulk); err != nil {
		return nil, err
	}
	if first := c.URL.Query().Get("first"); first != "" {
		a.First = &api.Effect{}
		if _, err := c.api.Get(c.Context(), c.path("effects", first), nil, a.First); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// attentionAct executes the panel's decision, or continues a bulk decision.
func (p *Pages) attentionAct(c *call) (string, error) {
	q, form := c.URL.Query(), c.PostForm
	back := c.to("attention") + c.waitFilter().With("", "")
	if id := q.Get("bulk"); id != "" {
		var b api.Bulk
		if form.Has("stop") {
			if err := c.api.Post(c.Context(), c.path("effects", "bulk", id, "stop"), nil, &b); err != nil {
				return "", err
			}
			c.say(fmt.Sprintf("Stopped after %d of %d.", b.Done, b.Count))
			return back, nil
		}
		if _, err := c.api.Get(c.Context(), c.path("effects", "bulk", id), nil, &b); err != nil {
			return "", err
		}
		return c.runBulk(&b, back)
	}
	var list ops.CauseList
	f := c.waitFilter()
	if _, err := c.api.Get(c.Context(), c.path("effects", "causes"), url.Values{"cause": {f["only"]}, "bot": {f["bot"]}, "newer_than": {f["since"]}, "text": {f["text"]}, "effects": {"0"}}, &list); err != nil {
		return "", err
	}
	body, _ := c.wanted(list.Causes)
	if body == nil {
		return back, nil
	}
	body.Note = form.Get("note")
	first := form.Get("rate") == "one"
	if first {
		body.Causes, body.IDs = nil, []string{form.Get("first")}
	}
	body.PerMinute, _ = strconv.Atoi(form.Get("rate"))
	var b api.Bulk
	if err := c.api.Create(c.Context(), c.path("effects", "bulk"), body, &b); err != nil {
		return "", err
	}
	if !first && b.Digest != form.Get("digest") {
		c.say("The selection changed in the meantime. Review it again.")
		return c.URL.RequestURI(), nil
	}
	next, err := c.runBulk(&b, back)
	if first && err == nil && b.Applied == 1 {
		c.said = said{}
		q.Set("first", trigger.ShortID(b.Sample[0]))
		next = c.URL.Path + "?" + q.Encode()
	}
	return next, err
}

// thingOf says what a bulk decision is about. Only the ids of launches have no ">".
func thingOf(b *api.Bulk) string {
	if len(b.Sample) > 0 && strings.Contains(b.Sample[0], ">") {
		return "change"
	}
	return "launch"
}

// runBulk works on a bulk decision for a few seconds, and returns the page that shows how far it is.
func (c *call) runBulk(b *api.Bulk, back string) (string, error) {
	run := map[string]any{"digest": b.Digest, "seconds": 2}
	if !b.Finished && !b.Stopped {
		if err := c.api.Post(c.Context(), c.path("effects", "bulk", b.ID, "run"), run, b); err != nil {
			return "", err
		}
	}
	if !b.Finished && !b.Stopped {
		path, query, _ := strings.Cut(back, "?")
		return path + "?" + strings.TrimPrefix(query+"&", "&") + "bulk=" + url.QueryEscape(b.ID), nil
	}
	done := "queued"
	if b.Action == trigger.ActionDiscard {
		done = "discarded"
	}
	text := wording.Plural(b.Applied, thingOf(b)) + " " + done + "."
	if b.Refused > 0 {
		text += fmt.Sprintf(" Skipped %d that changed in the meantime.", b.Refused)
	}
	c.say(text)
	return back, nil
}
