package view

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ShowCard prints a card for people.
func ShowCard(w io.Writer, card output.Item, wide bool) error {
	rows := [][2]string{
		{"card", CardName(card)},
		{"key", card.Str("key")},
		{"url", card.Str("url")},
		{"version", card.Str("version")},
		{"title", card.Str("title")},
		{"column", card.Str("column") + " of the board " + card.Str("board")},
		{"labels", card.Str("labels")},
		{"assigned", card.Str("assignees")},
		{"due", card.Str("due")},
		{"locked", lockOf(output.ItemAs[api.CardDetail](card))},
		{"milestone", card.Str("milestone")},
		{"type", card.Str("type")},
		{"priority", card.Str("priority")},
		{"blocked by", blockersOf(output.ItemAs[api.CardDetail](card))},
		{"links", linksOf(output.ItemAs[api.CardDetail](card))},
		{"changes", wording.PullFields(output.ItemAs[api.CardDetail](card).PullRequest)},
		{"bot", card.Str("bot")},
		{"url", card.Str("external.url")},
		{"result", card.Str("run_url")},
	}
	rows = append(rows, cardFacts(output.ItemAs[api.CardDetail](card))...)
	if at := card.Time("opened_at"); !at.IsZero() {
		rows = append(rows, [2]string{"opened", wording.Ago(at)})
	}
	rows = append(rows, [2]string{"changed", wording.Ago(card.Time("updated_at"))})
	if wide {
		rows = append(rows, [2]string{"id", card.Str("id")})
	}
	if err := output.PrintTexts(w, rows); err != nil {
		return err
	}
	if body := strings.TrimSpace(card.Str("body")); body != "" {
		if _, err := fmt.Fprintf(w, "\n%s\n", output.PlainLines(body)); err != nil {
			return err
		}
	}
	effects, _ := card["effects"].([]any)
	if len(effects) == 0 {
		return nil
	}
	items := make([]output.Item, len(effects))
	for i := range effects {
		items[i] = output.Mapping(effects[i])
	}
	if _, err := fmt.Fprintln(w); err != nil {
		return err
	}
	return output.PrintColumns(w, EffectColumns, items, wide)
}

func lockOf(card *api.CardDetail) string {
	if !card.Locked {
		return ""
	}
	return cmp.Or(card.LockReason, "yes")
}

// blockersOf lists a card's blockers by name.
func blockersOf(card *api.CardDetail) string {
	var texts []string
	for _, b := range card.Blockers {
		if b.Finished {
			b.Name += " (finished)"
		}
		texts = append(texts, b.Name)
	}
	return strings.Join(texts, ", ")
}

// linksOf lists a card's links, pull requests with their state.
func linksOf(card *api.CardDetail) string {
	var texts []string
	for _, link := range card.Links {
		if state := card.PullStates[link]; state != "" {
			link += " (" + string(state) + ")"
		}
		texts = append(texts, link)
	}
	return strings.Join(texts, ", ")
}

// ShowEffect prints an effect for people, and the commands that can follow. Each command ends with tenantHint.
func ShowEffect(w io.Writer, row output.Item, tenantHint string) error {
	e := EffectOf(row)
	id, state := trigger.ShortID(e.ID), e.State
	run := e.Row().LatestRun()
	why := whyEffect(row)
	if run.FullText() != run.Text && (e.Row().Question() != "" || hasResult(e.Effect)) {
		why = strings.ToLower(wording.Of(e.Row()).Status.Word) + ": see below"
	}
	rows := [][2]string{
		{"launch", id},
		{"state", fmt.Sprintf("%s, %s", state, wording.Ago(e.UpdatedAt))},
		{"why", why},
		{"card", strings.TrimSuffix(CardOf(row)+", "+e.Title, ", ")},
		{"event", fmt.Sprintf("%d, %s %s", e.EventSeq, e.EventKind, changeOf(output.Mapping(row["event"])))},
		{"by", cmp.Or(e.Event.Actor.Name, e.Event.Actor.ID)},
		{"bot", e.Bot},
		{"follows", trigger.ShortID(e.Launch)},
		{"key", e.Key},
	}
	add := func(name, text string) { rows = append(rows, [2]string{name, text}) }
	for _, a := range e.Errors {
		add("attempt "+strconv.Itoa(a.Attempt), wording.Ago(a.At)+": "+a.Text())
	}
	if state == trigger.StatePending && len(e.Errors) > 0 {
		add("next attempt", wording.Ago(row.Time("not_before")))
	}
	if e.Row().AwaitsBase() {
		add("resumes", "when the base branch changes, or "+wording.Ago(*e.NotBefore))
	} else if e.Row().Deferred() {
		add("resumes", wording.Ago(*e.NotBefore))
	}
	if e.Wait != string(wording.WaitDeferred) {
		add("waits", output.LocalTimes(e.Waits))
	}
	add("made good by", trigger.ShortID(e.MadeGoodBy))
	logHasQuestions := runlog.OfAgent(runlog.Parse(e.Output))
	for i, s := range run.Steps {
		aroundQuestion := s.State == trigger.RunNeedsInput || (s.State == trigger.RunGoing && i > 0)
		if logHasQuestions && aroundQuestion {
			continue
		}
		add("run "+string(s.State), wording.Ago(s.At)+wording.Colon(wording.StepText(&run, &s)))
	}
	for _, reply := range run.Replies {
		if logHasQuestions && reply.Question != "" {
			continue
		}
		add("reply", fmt.Sprintf("%s, by %s: %s", wording.Ago(reply.At), reply.By, reply.Text))
	}
	if state == trigger.StateRunning && !run.Exited {
		add("last report", wording.Ago(run.HeardAt))
		add("lost", wording.Ago(row.Time("not_before"))+", unless the bot reports")
	}
	if state == trigger.StateRunning && !run.Deadline.IsZero() {
		add("max_duration", "ends "+wording.Ago(run.Deadline))
	}
	add("url", run.URL)
	rows = append(rows, factRows(wording.RunDetails(e.Run))...)
	for _, h := range e.History {
		add(string(h.Action), wording.Ago(h.At)+", by "+h.By+wording.Colon(h.Note))
	}
	if err := output.PrintTexts(w, rows); err != nil {
		return err
	}
	if e.Output != "" {
		if _, err := fmt.Fprintf(w, "\nOutput:\n%s\n", redact.Terminal(strings.TrimRight(briefLog(e.Output, id+tenantHint), "\n"))); err != nil {
			return err
		}
	}
	if err := printRunTexts(w, &e.Effect); err != nil {
		return err
	}
	actions := wording.Offered[state]
	var next [][2]string
	if e.Row().Question() != "" && !e.Run.AnswerAtURL {
		next = append(next, [2]string{"Answer:", "triggerd runs answer " + id + " 'TEXT'"})
	}
	if state == trigger.StateHeld && (e.Reason == trigger.ReasonOutsider || e.Reason == trigger.ReasonOutsiderEdit) && CardOf(row) != "" {
		next = append(next, [2]string{"Read first:", "triggerd cards show " + cmp.Or(e.Card, e.CardID)})
	}
	switch {
	case state == trigger.StateRunning, e.Row().Deferred():
		next = append(next, [2]string{"Stop:", "triggerd launches stop " + id})
		actions = []trigger.Action{trigger.ActionDiscard}
	case state == trigger.StateDone:
		actions = []trigger.Action{trigger.ActionRerun}
	}
	if e.Row().AwaitsBase() {
		next = append(next, [2]string{"Check again:", "triggerd launches retry " + id})
	}
	if e.Corrected {
		next = append(next, [2]string{wording.SendCorrected + ":", "triggerd launches rerun " + id})
	}
	for _, action := range actions {
		command := string(action) + " " + id
		switch action {
		case trigger.ActionReplay:
			command = "retry " + id
		case trigger.ActionConfirm:
			command = "resolve " + id + " --confirmed"
		case trigger.ActionForce:
			command = "resolve " + id + " --send-again --yes --delivery-started-at " + row.Str("delivery_started_at")
		}
		next = append(next, [2]string{wording.Actions[action].Label + ":", "triggerd launches " + command})
	}
	if next == nil {
		return nil
	}
	for i := range next {
		next[i][1] += tenantHint
	}
	if _, err := fmt.Fprintln(w); err != nil {
		return err
	}
	return output.PrintTexts(w, next)
}
