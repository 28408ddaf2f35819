package triggers

import (
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// BoardsCmd is `triggerd boards`.
type BoardsCmd struct {
	Ls      resource.LsCmd[resource.BoardKind]                              `cmd:"" help:"List a tenant's boards."`
	Show    resource.ShowCmd[resource.BoardKind]                            `cmd:"" help:"Show one board."`
	Create  resource.CreateCmd[resource.BoardKind, boardFlags, *boardFlags] `cmd:"" help:"Create a board."`
	Edit    resource.EditCmd[resource.BoardKind, boardFlags, *boardFlags]   `cmd:"" help:"Change a board's columns or title."`
	Replace resource.ReplaceCmd[resource.BoardKind]                         `cmd:"" help:"Replace a board with the contents of a file."`
	Delete  resource.DeleteCmd[resource.BoardKind]                          `cmd:"" help:"Delete a board that has no cards."`
}

type boardFlags struct {
	Column input.Names `env:"-" help:"A column, left to right: Name, ID or ID:Name, then :terminal if its cards are finished. An edit adds it or renames it; replace removes columns." placeholder:"NAME"`
	Title  *string     `field:"title" env:"-" help:"What pages and messages call it instead of its name. Empty for none." placeholder:"TEXT"`
}

func (f *boardFlags) Set(body output.Item) error {
	var cols []any
	for _, text := range f.Column {
		text, terminal := strings.CutSuffix(text, ":terminal")
		id, name, hasID := strings.Cut(text, ":")
		if !tracker.ValidName(id) && (!hasID || strings.HasPrefix(name, " ")) { // "In Progress", "Step 1: Plan"
			id = "" // addColumnIDs sets it
			name = text
		}
		name = strings.TrimSpace(name)
		col := output.Item{}
		output.Given(col, "id", id, id != "")
		output.Given(col, "name", name, name != "")
		output.Given(col, "terminal", true, terminal)
		cols = append(cols, col)
	}
	output.Given(body, "columns", cols, len(cols) > 0)
	resource.SetFields(body, f)
	return nil
}
