package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/gallery"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/web/internal/editor"
)

// templateMenu offers the templates for one of the boards.
type templateMenu struct {
	Templates []gallery.Template
	Boards    []api.Board
	Board     string
	// At is the address of the builder, Gallery that of the templates, and Workflow that of the page that adds a whole workflow.
	At, Gallery, Workflow string
}

func (c *call) templateMenu(v *editor.Vocabulary) *templateMenu {
	menu := &templateMenu{Templates: c.usableTemplates(), Boards: v.Boards, Board: c.currentBoard(v.Boards).Name, At: c.to("triggers", "new"), Gallery: c.to("templates")}
	if !c.isMember() {
		menu.Workflow = c.to("workflow")
	}
	return menu
}

// currentBoard returns the board that the address names, or that the visitor saw last, or the first.
// It is empty if there are no boards.
func (c *call) currentBoard(boards []api.Board) *api.Board {
	if len(boards) == 0 {
		return &api.Board{}
	}
	name := c.FormValue("board")
	if last, err := c.Cookie(boardCookie); err == nil && name == "" {
		name = last.Value
	}
	return &boards[max(0, slices.IndexFunc(boards, func(b api.Board) bool { return b.Name == name }))]
}
