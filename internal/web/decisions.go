package web

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// textKey identifies a text in an id or an address.
func textKey(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

// serveOutcome tells decide.js what became of a question or a hold that has left the inbox.
func (p *Pages) serveOutcome(c *call) {
	var e api.Effect
	if _, err := c.api.Get(c.Context(), c.path("effects", c.PathValue("effect")), nil, &e); err != nil {
		p.fail(c, err)
		return
	}
	query := c.URL.Query()
	since, _ := strconv.ParseInt(query.Get("since"), 10, 64) // without it, any decision counts
	httpcall.WriteJSON(c.w, http.StatusOK, said{Text: becameOf(&e, query.Get("question"), time.UnixMilli(since))})
}

// becameOf says how a wait has ended. question is the textKey of what was asked, or "" for a hold.
func becameOf(e *api.Effect, question string, since time.Time) string {
	row := e.Row()
	for _, answer := range row.Answers() {
		if textKey(answer.Question) == question && !answer.At.Before(since) {
			return wording.Capital(wording.Settled(&answer))
		}
	}
	switch {
	case e.Decided != nil && !e.Decided.At.Before(since):
		return cmp.Or(e.Decided.ByName, who(e.Decided.By)) + " " + wording.ActionFor(e.Decided.Action, e.ForMember).Past
	case e.State == trigger.StateHeld:
		return "Changed since"
	case row.Question() == "":
		return "No longer open"
	case textKey(row.Question()) == question:
		return "Still open: see its run"
	}
	return "Replaced by another question"
}

// unchanged reports whether a person can accept the run's question as its card's result.
func unchanged(e api.Effect) bool { return e.CardID != "" && wording.EndedUnchanged(e.Run) }

// runAccept accepts that a card needs no change. It finishes the card, which closes the question (W16).
func (p *Pages) runAccept(c *call) (string, error) {
	var e api.Effect
	if _, err := c.api.Get(c.Context(), c.path("effects", c.PathValue("effect")), nil, &e); err != nil {
		return "", err
	}
	if !unchanged(e) || e.Row().Question() != c.plain("question") {
		return "", &client.Error{Status: http.StatusConflict, Problem: true, Detail: "this question is no longer open: read the card first"}
	}
	var card api.Card
	if _, err := c.api.Get(c.Context(), c.path("cards", e.CardID), nil, &card); err != nil {
		return "", err
	}
	var board api.Board
	if _, err := c.api.Get(c.Context(), c.path("boards", card.Board), nil, &board); err != nil {
		return "", err
	}
	ends := slices.DeleteFunc(board.Columns, func(column tracker.Column) bool { return !column.Terminal })
	finished := slices.ContainsFunc(ends, func(column tracker.Column) bool { return column.ID == card.Column })
	switch {
	case finished, len(ends) == 0: // no move would close it
		c.say("The question is closed.")
		return "", c.api.Post(c.Context(), c.path("effects", e.ID, "stop"), api.NoteBody{}, nil)
	case len(ends) > 1:
		return c.to("cards", card.ID, "move"), nil
	}
	c.say("Moved " + c.cardName(card.Name) + " to " + ends[0].Title() + ".")
	return "", c.api.Post(c.Context(), c.path("cards", card.ID, "move"), api.MoveBody{Column: ends[0].ID}, nil)
}

// readFirst returns the address of the card whose text the release of a launch approves; "" if it approves none.
func readFirst(e api.Effect) string {
	if !holdsOutsider(&e) || e.CardID == "" {
		return ""
	}
	tenant, _, _ := strings.Cut(e.ID, "/")
	return pageURL(tenant, "cards", e.CardID)
}

// foldedRequest shows an answered request for permission as one line, which opens to the whole text.
func foldedRequest(answer *trigger.Reply) phrase {
	return phrase{
		template.HTML(`<details class="request"><summary>`), requestLine(answer.Question), " ", strong(wording.Settled(answer)),
		template.HTML("</summary>"), quoted(message(answer.Question)), template.HTML("</details>"),
	}
}

// requestLine shows a request for permission on one line. Other backticks than one pair may be part of a command.
func requestLine(request string) phrase {
	line := wording.QuestionLine(request, true)
	if strings.Count(line, "`") == 2 {
		return phrase{coded(line)}
	}
	return phrase{line}
}

// progressLine shortens a line of progress that is the flattened text of an answered request.
func progressLine(run *trigger.Run, text string) string {
	start, cut := strings.CutSuffix(text, "…")
	for _, answer := range run.Replies {
		summary := trigger.Summary(answer.Question)
		same := summary == text || (cut && strings.HasPrefix(summary, start))
		if same && answer.Confirms {
			return wording.QuestionLine(answer.Question, true)
		}
	}
	return text
}

// resultOf says what a decision has made of a launch.
func resultOf(action trigger.Action, e *api.Effect) string {
	result := wording.ActionFor(action, e.ForMember).Result
	switch {
	case e.State == trigger.StateHeld:
		return wording.Of(e.Row()).Sentences()
	case e.ExceedsBudget:
		return result + " " + wording.ExceedsBudget
	case e.Corrected:
		return result + " " + wording.RetryRepeats
	}
	return result
}

// asSentences returns the API's notes about an edit, each after a space.
func asSentences(notes []string) string {
	var text strings.Builder
	for _, note := range notes {
		text.WriteString(" " + wording.Sentence(note))
	}
	return text.String()
}

// deleteResource deletes a resource, and confirms that with a message and the API's notes.
func (c *call) deleteResource(path, message string) error {
	var deleted api.Deleted
	if _, err := c.api.Do(c.Context(), client.Request{Method: http.MethodDelete, Path: path}, &deleted); err != nil {
		return err
	}
	c.say(message + asSentences(deleted.Notes))
	return nil
}
