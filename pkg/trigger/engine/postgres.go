package engine

import "github.com/triggerd/triggerd/internal/app/pgreader"

// NewPostgresReader returns only the Engine.Postgres of New, for a command that runs no engine. It uses the fields
// Postgres, Store, Name and Logger.
func NewPostgresReader(p Params, b *Board) *pgreader.Reader {
	return pgreader.New(pgreader.Params{Database: p.Postgres, Store: p.Store, Board: b, Name: p.Name, Logger: p.Logger})
}
