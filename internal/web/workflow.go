package web

import (
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/workflow"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
)

// workflowPage is the data of the page that gives a board the workflow of `triggerd init`.
type workflowPage struct {
	*workflow.Plan
	Board, Server string
	// HowToStart says how a person starts a card.
	HowToStart string
}

// Shown implements preview.
func (d *workflowPage) Shown() string { return textKey(fmt.Sprint(d.Missing, d.Kept)) }

// workflow offers what a board lacks of the workflow, or else shows the runner's command.
func (p *Pages) workflow(c *call) (*page, error) {
	board := c.FormValue("board")
	if board == "" {
		boards, err := c.boards()
		if err != nil || len(boards) == 0 {
			return redirect(c.to("start")), err
		}
		board = c.currentBoard(boards).Name
	}
	plan, err := workflow.NewPlan(c.Context(), c.api, c.Tenant, board)
	if err != nil {
		return nil, err
	}
	data := &workflowPage{Plan: plan, Board: board, Server: p.server(c), HowToStart: plan.Start(c.Context())}
	return &page{Template: "workflow", Title: "An agent for " + board, Tab: "triggers", Main: "page narrow", Data: data}, nil
}

func (p *Pages) workflowApply(c *call) (string, error) {
	board := c.FormValue("board")
	plan, err := workflow.NewPlan(c.Context(), c.api, c.Tenant, board)
	if err != nil {
		return "", err
	}
	c.say("The board " + board + " has the workflow.")
	_, err = plan.Apply(c.Context())
	return c.to("workflow") + "?board=" + board, err
}

// OffersWorkflow reports whether the visitor may add the workflow to a board that has no trigger of its own,
// and none for the changes of any board's cards.
func (b *boardPage) OffersWorkflow() bool {
	return b.AddsCards() && !b.Member && !slices.ContainsFunc(b.Triggers, func(t api.BoardTrigger) bool {
		return t.On.BoardID == b.Name || (t.Everywhere && editor.ByPeople(t.On.Kinds))
	})
}
