package view

import (
	"io"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// printRunTexts prints a launch's answered questions, and then its open question or its result, whole.
func printRunTexts(w io.Writer, e *api.Effect) error {
	var blocks [][2]string
	var settled []string
	for _, answer := range e.Row().Answers() {
		if answer.Permission != "" {
			settled = append(settled, wording.QuestionLine(answer.Question, true)+" "+wording.Settled(&answer))
			continue
		}
		heading := "Answer by " + answer.By
		blocks = append(blocks, [2]string{"Earlier question", answer.Question}, [2]string{heading, answer.Text})
	}
	if len(settled) > 0 {
		blocks = append(blocks, [2]string{"Permissions", strings.Join(settled, "\n")})
	}
	switch question := e.Row().Question(); {
	case question != "":
		blocks = append(blocks, [2]string{"Question", question})
	case hasResult(*e):
		blocks = append(blocks, [2]string{"Result", e.Run.FullText()})
	}
	for _, block := range blocks {
		if err := output.PrintBlock(w, block[0], block[1]); err != nil {
			return err
		}
	}
	return nil
}

func hasResult(e api.Effect) bool { return e.Run.Ended() && e.Run.Detail != "" }

// PrintCardRuns prints the latest result of a card's runs and their open questions, whole.
func PrintCardRuns(w io.Writer, card *api.CardDetail) error {
	if i := slices.IndexFunc(card.Effects, hasResult); i >= 0 {
		e := &card.Effects[i]
		if err := output.PrintBlock(w, "Result of "+trigger.ShortID(e.ID), e.Run.FullText()); err != nil {
			return err
		}
	}
	for i := range card.Effects {
		if e := &card.Effects[i]; e.Row().Question() != "" {
			if err := output.PrintBlock(w, "Question of "+trigger.ShortID(e.ID), e.Row().Question()); err != nil {
				return err
			}
		}
	}
	return nil
}

// cardFacts returns the latest worktree that a card's runs have reported, and the sum of their usage.
func cardFacts(card *api.CardDetail) (rows [][2]string) {
	if i := slices.IndexFunc(card.Effects, func(e api.Effect) bool { return e.Run != nil && e.Run.Work != nil }); i >= 0 {
		rows = factRows(wording.WorkFacts(card.Effects[i].Run.Work))
	}
	if card.Usage != nil {
		rows = append(rows, [2]string{"usage", wording.UsageSum(card.Usage, 0)})
	}
	return rows
}

func factRows(facts []wording.Fact) (rows [][2]string) {
	for _, fact := range facts {
		rows = append(rows, [2]string{strings.ToLower(fact.Name), fact.Text})
	}
	return rows
}

// briefLog returns the last entries of an agent's log, with a body only for failures. A script's output stays whole.
func briefLog(log, id string) string {
	const entriesShown = 10
	entries := runlog.Parse(log)
	if !runlog.OfAgent(entries) {
		return log
	}
	var out strings.Builder
	for _, entry := range entries[max(0, len(entries)-entriesShown):] {
		if entry.Kind != runlog.Failed {
			entry.Body = ""
		}
		out.WriteString(entry.String())
	}
	return out.String() + "The whole log: triggerd runs logs " + id
}
