package web

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/workflow"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// triggerTemplate is a trigger to start from.
type triggerTemplate struct {
	Name, Title, About string
	Trigger            trigger.SubscriptionSpec
}

// triggerTemplates returns new copies of the templates, which the caller may change.
func triggerTemplates() []triggerTemplate { return preset[[]triggerTemplate]("triggers.yaml") }

// templateNamed returns a copy of a template, or nil.
func templateNamed(name string) *triggerTemplate {
	if name == "" {
		return nil
	}
	for _, t := range triggerTemplates() {
		if t.Name == name {
			return &t
		}
	}
	return nil
}

// templateMenu offers the templates for one of the boards.
type templateMenu struct {
	Templates []triggerTemplate
	Boards    []api.Board
	Board     string
	// At is the address of the builder, and Workflow that of the page that adds a whole workflow.
	At, Workflow string
}

func (c *call) templateMenu(v *vocabulary) *templateMenu {
	return &templateMenu{Templates: triggerTemplates(), Boards: v.Boards, Board: c.currentBoard(v.Boards).Name, At: c.to("triggers", "new"), Workflow: c.to("workflow")}
}

// currentBoard returns the board that the address names, or that the visitor saw last, or the first.
// It is empty if there are no boards.
func (c *call) currentBoard(boards []api.Board) *api.Board {
	if len(boards) == 0 {
		return &api.Board{}
	}
	name := c.URL.Query().Get("board")
	if last, err := c.Cookie(boardCookie); err == nil && name == "" {
		name = last.Value
	}
	return &boards[max(0, slices.IndexFunc(boards, func(b api.Board) bool { return b.Name == name }))]
}

// adapted returns the template's trigger for a board and the tenant's bots.
func (t *triggerTemplate) adapted(board *api.Board, bots []api.Bot) trigger.SubscriptionSpec {
	s := t.Trigger
	if s.Do == nil { // it notifies
		s.BotID = ""
		if i := slices.IndexFunc(bots, func(b api.Bot) bool { return b.KindOf() == trigger.BotSlack }); i >= 0 {
			s.BotID = bots[i].Name
		}
		return s
	}
	stages := workflow.StagesOf(board.Columns)
	if c := s.Do.Create; c != nil {
		c.BoardID = board.Name
		c.Column = stages.Todo
		return s
	}
	s.On.BoardID = board.Name
	s.If.Columns = []string{cmp.Or(stages.Review, stages.Doing, stages.Ready, stages.Todo)}
	return s
}

// nameFrom suggests the name of a new trigger. template may be nil.
func (b *builder) nameFrom(template *triggerTemplate) string {
	if template != nil {
		return template.Name
	}
	return b.name()
}
