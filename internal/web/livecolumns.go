package web

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// columnsEvery is how often a board's stream compares its columns, whose changes are no events.
	columnsEvery = 3 * time.Second
	// columnsKeptFor is how long the streams of one board share a read, and columnsKeptBoards how many boards do.
	columnsKeptFor    = 2 * time.Second
	columnsKeptBoards = 1000
)

// boardKey identifies a board among those of all tenants.
type boardKey struct{ tenant, board string }

// columnsKey changes with the columns that a board's page shows.
func columnsKey(columns []tracker.Column) string {
	var text strings.Builder
	for _, column := range columns {
		fmt.Fprintf(&text, "%q %q %t\n", column.ID, column.Name, column.Terminal)
	}
	return textKey(text.String())
}

// shownColumns returns the columnsKey of the page.
func (b *boardPage) shownColumns() string {
	var columns []tracker.Column
	for i := range b.Columns {
		if !b.Columns[i].Retired {
			columns = append(columns, b.Columns[i].Column)
		}
	}
	return columnsKey(columns)
}

// columnsOf returns the columnsKey of a board as it is now.
func (c *call) columnsOf(ctx context.Context, board string) (string, error) {
	var b api.Board
	_, err := c.api.Get(ctx, c.path("boards", board), nil, &b)
	return columnsKey(b.Columns), err
}

// awaitOtherColumns returns when a board's columns differ from the shown ones, or when ctx ends.
func (p *Pages) awaitOtherColumns(ctx context.Context, c *call, board, shown string) {
	read := func() (string, error) { return c.columnsOf(ctx, board) }
	for retry.Sleep(ctx, columnsEvery) == nil {
		if now, err := p.columnKeys.Read(boardKey{c.Tenant, board}, columnsKeptFor, columnsKeptBoards, read); err == nil && now != shown {
			return
		}
	}
}
