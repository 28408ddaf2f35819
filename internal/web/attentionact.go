package web

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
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
	// Corrected is the address of the panel that sends corrected launches instead of this retry, if there are any.
	Corrected string
	// Example is an error of the cause, unless Of has one.
	Example string
	// At is the time of the preview, in Unix milliseconds, if the decision is about a queue.
	At int64
}

// Count is how many launches there are, also those that are left out.
func (a *ask) Count() int { return a.Bulk.Count + a.Bulk.LeftOut }

// OneFirst reports whether to suggest that one launch is tried before the others: until one has started.
func (a *ask) OneFirst() bool {
	return a.Resends() && (a.First == nil || a.First.State == trigger.StateFailed)
}

// Resends reports whether the decision sends failed launches again.
func (a *ask) Resends() bool {
	return a.Action == trigger.ActionReplay || a.Action == trigger.ActionRerun
}

// Label is the text of the main button.
func (a *ask) Label() string {
	if a.Action == trigger.ActionRerun {
		return wording.SendCorrected
	}
	return wording.Actions[a.Action].Label
}

// CorrectedWarning says how many launches a retry would send without their correction.
func (a *ask) CorrectedWarning() string { return wording.BulkCorrected(a.Bulk.Corrected) }

// RunPage returns the address of a launch's page, in whichever tenant it is.
func (*ask) RunPage(id string) string {
	tenant, _, _ := strings.Cut(id, "/")
	return pageURL(tenant, "runs", trigger.ShortID(id))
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
	if a.Action == trigger.ActionRerun {
		title = "Send " + wording.Plural(a.Bulk.Count, "corrected launch")
	}
	if a.Bulk.Tenants > 0 {
		title += " in " + wording.Plural(a.Bulk.Tenants, "tenant")
	}
	if a.Bot != "" {
		title += " of " + a.Bot
	}
	return title
}

// bulkOfFailures begins a decision about failed launches. The pages offer a bulk rerun only for corrected ones.
func bulkOfFailures(action trigger.Action) *api.BulkBody {
	corrected := action == trigger.ActionRerun
	return &api.BulkBody{
		Action: string(action), Filter: api.BulkFilter{State: string(trigger.StateFailed)},
		Matching: corrected || action == trigger.ActionReplay, Corrected: corrected,
	}
}

// queuedLaunches stands in an address for the queued launches of the filter's bot.
const queuedLaunches = "queued"

// wanted returns what the visitor wants to do, and with what: all failed launches if nothing is
// chosen. body is nil if the address asks for nothing.
func (c *call) wanted(list []ops.EffectCause) (body *api.BulkBody, of []ops.EffectCause) {
	q, f := c.URL.Query(), c.waitFilter()
	if q.Get("discard") == queuedLaunches && f["bot"] != "" {
		return &api.BulkBody{Action: string(trigger.ActionDiscard), Filter: api.BulkFilter{State: string(trigger.StatePending), Bot: f["bot"]}}, nil
	}
	for _, action := range []trigger.Action{trigger.ActionReplay, trigger.ActionRerun, trigger.ActionDiscard, trigger.ActionRelease} {
		what := q.Get(string(action))
		if what == "" {
			continue
		}
		body = bulkOfFailures(action)
		body.Text = f["text"]
		body.Filter.Bot = f["bot"]
		body.Filter.NewerThan = f["since"]
		causes := []string{what}
		if what == "chosen" {
			causes, body.IDs = q["cause"], q["launch"]
			body.Except = q["except"]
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
	a.Bot = c.called().Bot(cmp.Or(a.Bot, body.Filter.Bot))
	return a, c.previewBulk(a, body)
}

// bulkPath returns a path of the API's bulk decisions. On a page without a tenant, they cover all tenants.
func (c *call) bulkPath(segments ...string) string {
	segments = append([]string{"effects", "bulk"}, segments...)
	if c.Tenant == "" {
		return client.Path(segments...)
	}
	return c.path(segments...)
}

// previewBulk fills the panel with what a decision would do, and with the launch that was tried first.
func (c *call) previewBulk(a *ask, body *api.BulkBody) error {
	if _, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPost, Path: c.bulkPath("dry-run"), Body: body, Reads: true}, &a.Bulk); err != nil {
		return err
	}
	if body.Filter.State == string(trigger.StatePending) {
		a.At = time.Now().UnixMilli()
	}
	q := c.URL.Query()
	first := q.Get("first")
	if a.Bulk.Corrected > 0 {
		q.Set("rerun", q.Get("replay"))
		q.Del("replay")
		q.Del("first")
		a.Corrected = "?" + q.Encode()
	}
	if first == "" {
		return nil
	}
	a.First = &api.Effect{}
	tenant, _, _ := strings.Cut(first, "/")
	_, err := c.api.Get(c.Context(), client.Path("tenants", cmp.Or(c.Tenant, tenant), "effects", first), nil, a.First)
	return err
}

// attentionAct executes the panel's decision, or stops or continues a task.
func (p *Pages) attentionAct(c *call) (string, error) {
	back := c.to("attention") + c.waitFilter().With("", "")
	if c.PostForm.Has("task") {
		return p.taskAct(c, back)
	}
	causes, err := c.decidableCauses()
	if err != nil {
		return "", err
	}
	body, _ := c.wanted(causes)
	if body == nil {
		return back, nil
	}
	return p.decideBulk(c, body, back)
}

// decidableCauses returns the causes that an address may name. A member's problems name causes that are not shared.
func (c *call) decidableCauses() ([]ops.EffectCause, error) {
	f := c.waitFilter()
	var list ops.CauseList
	_, err := c.api.Get(c.Context(), c.path("effects", "causes"), url.Values{
		"cause": {f["only"]}, "bot": {f["bot"]}, "newer_than": {f["since"]}, "text": {f["text"]}, "effects": {"0"},
		"shared": {strconv.FormatBool(!c.URL.Query().Has(exactCauses))},
	}, &list)
	return list.Causes, err
}

// decideBulk executes the panel's decision, unless its launches have changed since the preview.
func (p *Pages) decideBulk(c *call, body *api.BulkBody, back string) (string, error) {
	q, form := c.URL.Query(), c.PostForm
	body.Note = form.Get("note")
	first := form.Get("rate") == "one"
	if first {
		body.Causes, body.IDs = nil, []string{form.Get("first")}
	}
	if at, err := strconv.ParseInt(form.Get("at"), 10, 64); err == nil { // a queue keeps growing, and the later launches stay
		body.Filter.OlderThan = strconv.FormatInt(max(1, time.Since(time.UnixMilli(at)).Milliseconds()), 10) + "ms"
	}
	body.PerMinute, _ = strconv.Atoi(form.Get("rate"))
	var b api.Bulk
	if err := c.api.Create(c.Context(), c.bulkPath(), body, &b); err != nil {
		return "", err
	}
	if !first && b.Digest != form.Get("digest") {
		return "", formConflict("the selection changed in the meantime. Review it again")
	}
	next, err := p.runBulk(c, &b, back)
	if first && err == nil && b.Applied == 1 {
		c.said = said{}
		q.Set("first", b.Sample[0])
		next = c.URL.Path + "?" + q.Encode()
	}
	return next, err
}
