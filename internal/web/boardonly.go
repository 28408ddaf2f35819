package web

import (
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sayingBoardOnly makes a change, and adds to its message which parts stay on the board.
func (c *call) sayingBoardOnly(do func(*call) (string, error)) (string, error) {
	if c.api == nil { // nobody is signed in
		return do(c)
	}
	var notes []string
	c.api = c.api.OnBoardOnly(func(note string) { notes = append(notes, note) })
	next, err := do(c)
	for _, note := range tracker.UniqueFold(notes) {
		c.said.Text = strings.TrimSpace(c.said.Text + " " + wording.Capital(note) + ".")
	}
	return next, err
}

// boardOnlyLines returns the lines of a card's history for the parts of a change that stay on the board. write may be nil.
func boardOnlyLines(write *ops.WriteResult) (lines []came) {
	if write == nil {
		return nil
	}
	for _, note := range write.BoardOnly {
		lines = append(lines, came{Class: "waits", Icon: "waits", What: phrase{wording.Capital(note)}.html()})
	}
	return lines
}
