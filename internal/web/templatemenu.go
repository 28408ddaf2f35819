package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

// templateMenu offers the templates for one of the boards.
type templateMenu struct {
	Templates []gallery.Template
	// Boards are offered as links if they are few.
	Boards []editor.Option
	Board  string
	// At is the address of the builder, Gallery that of the templates, and Workflow that of the page that adds a whole workflow.
	At, Gallery, Workflow string
}

// templateMenu returns nil without a board, because each template needs one.
func (c *call) templateMenu(v *editor.Vocabulary) *templateMenu {
	if len(v.Boards) == 0 {
		return nil
	}
	if v.ReadDirectory == nil {
		_ = c.describe(v) // after an error, the menu has the templates that need nothing
	}
	menu := &templateMenu{Board: c.currentBoard(v.Boards).Name, At: c.to("triggers", "new"), Gallery: c.to("templates")}
	has := v.FeaturesOf(menu.Board)
	menu.Templates = c.usableTemplates(has)
	if len(v.Boards) <= boardLinksMax || !has.DeclaredBoards {
		menu.Boards = v.BoardOptions()
	}
	if !c.isMember() && has.MayConnect() {
		menu.Workflow = c.to("workflow")
	}
	return menu
}

// boardLinksMax is how many declared boards the menu names. The page of a template asks for the board in any case.
const boardLinksMax = 8

// usableTemplates returns the templates whose triggers the visitor may create, and which go with what a board has.
func (c *call) usableTemplates(has features.Set) []gallery.Template {
	isUseless := func(s apply.Subscription) bool {
		return !has.Fits(&s.SubscriptionSpec) || (c.isMember() && !member.MayUseKinds(s.On.Kinds))
	}
	return slices.DeleteFunc(slices.Clone(gallery.All()), func(t gallery.Template) bool { return slices.ContainsFunc(t.Parse().Triggers, isUseless) })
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
