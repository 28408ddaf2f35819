package web

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bulkStepSeconds is how long one step of a task works on a bulk decision.
const bulkStepSeconds = 2

// bulkRunBody is the body of the API's run-bulk.
type bulkRunBody struct {
	Digest  string `json:"digest"`
	Seconds int    `json:"seconds"`
}

// runBulk starts a bulk decision, and returns the page that shows its result or its progress. If the decision has
// ended already, b has the result.
func (p *Pages) runBulk(c *call, b *api.Bulk, back string) (string, error) {
	progress := *b
	t := &task{ID: "bulk-" + b.ID, Bulk: b.ID, ByMember: b.Filter.ByMember}
	next := taskAddress(back, t.ID)
	describeBulk(t, &progress)
	finished, err := p.startTask(c, t, func(c *call, t *task) error {
		run := bulkRunBody{Digest: progress.Digest, Seconds: bulkStepSeconds}
		if err := c.api.Post(c.Context(), c.bulkPath(t.Bulk, "run"), run, &progress); err != nil {
			return err
		}
		describeBulk(t, &progress)
		if progress.Finished || progress.Stopped {
			t.Result = bulkResult(&progress) + c.bulkWaits(&progress)
		}
		return nil
	})
	if !finished {
		return next, err
	}
	*b = progress
	c.say(t.Result)
	return back, err
}

// continueBulk continues a bulk decision that was interrupted.
func (p *Pages) continueBulk(c *call, id, back string) (string, error) {
	var b api.Bulk
	if _, err := c.api.Get(c.Context(), c.bulkPath(id), nil, &b); err != nil {
		return "", err
	}
	return p.runBulk(c, &b, back)
}

// stopBulk stops a bulk decision, unless it has expired.
func (c *call) stopBulk(id string) error {
	var b api.Bulk
	err := c.api.Post(c.Context(), c.bulkPath(id, "stop"), nil, &b)
	if isStatus(err, http.StatusNotFound) {
		return nil
	}
	c.say(bulkResult(&b))
	return err
}

func describeBulk(t *task, b *api.Bulk) {
	verb := "Starting "
	switch b.Action {
	case trigger.ActionDiscard:
		verb = "Discarding "
	case trigger.ActionReplay:
		verb = "Retrying "
	}
	t.Doing = verb + wording.Plural(b.Count, thingOf(b))
	t.Progress = fmt.Sprintf("%d of %d", b.Done, b.Count)
	t.Done = b.Done
	t.Total = b.Count
}

// thingOf says what a bulk decision is about. Only the ids of launches have no ">".
func thingOf(b *api.Bulk) string {
	switch {
	case b.Filter.ByMember:
		return "run"
	case len(b.Sample) > 0 && strings.Contains(b.Sample[0], ">"):
		return "change"
	}
	return "launch"
}

// bulkResult says what a decision that has ended has done.
func bulkResult(b *api.Bulk) string {
	done := "queued"
	if b.Action == trigger.ActionDiscard {
		done = "discarded"
	}
	text := wording.Plural(b.Applied-b.Held, thingOf(b)) + " " + done + "."
	if !b.Finished {
		text = fmt.Sprintf("Stopped after %d of %d. %s", b.Done, b.Count, text)
	}
	switch {
	case b.Held > 0 && b.Filter.ByMember:
		text += " You have to approve " + wording.Plural(b.Held, "run") + " first."
	case b.Held > 0:
		text += " " + wording.BulkHeld(b.Held)
	}
	if b.Refused > 0 {
		text += fmt.Sprintf(" Skipped %d that changed in the meantime.", b.Refused)
	}
	return text
}
