package trigger

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// ProjectionsMax is the maximum number of projections of a tenant.
const ProjectionsMax = 100

// Projection copies a card's column from one board to another.
type Projection struct {
	TenantID       string `json:"tenant_id"`
	ID             string `json:"id"`
	Revision       int64  `json:"revision"`
	ProjectionSpec `bson:",inline"`
	// ActiveFromSeq is the tenant's seq just before the projection was enabled. It
	// looks only at later events.
	ActiveFromSeq int64     `json:"active_from_seq"`
	UpdatedAt     time.Time `json:"updated_at"`
}

// ProjectionSpec is what people set of a projection (docs/reference/boards.md).
type ProjectionSpec struct {
	Disabled    bool   `json:"disabled" required:"false" doc:"a projection copies only changes that are made while it is enabled"`
	FromBoardID string `json:"from" ref:"board" doc:"the source board"`
	ToBoardID   string `json:"to" ref:"board" doc:"the target board"`
	// Columns maps column ids of one board to column ids of the other.
	Columns map[string]string `json:"columns" minProperties:"1" maxProperties:"100" doc:"maps columns of one board to columns of the other; no two map to the same"`
}

// Name returns the projection's name.
func (p *Projection) Name() string { return tracker.NameOf(p.ID) }

// Validate returns a *tracker.FieldError if the projection is invalid. from and to
// are its boards, nil if not found. CheckProjections checks it against the tenant's
// other projections.
func (p *Projection) Validate(from, to *tracker.Board) error {
	switch {
	case !tracker.ValidName(p.Name()):
		return tracker.Fieldf("name", "must match [a-z0-9][a-z0-9-]{0,62}")
	case from == nil:
		return tracker.FieldNotFound("from", "board")
	case to == nil:
		return tracker.FieldNotFound("to", "board")
	case p.FromBoardID == p.ToBoardID:
		return tracker.Fieldf("to", "must differ from the source board (from)")
	case len(p.Columns) == 0:
		return tracker.Fieldf("columns", "must map at least one column")
	}
	sources := make(map[string]string, len(p.Columns))
	for _, column := range slices.Sorted(maps.Keys(p.Columns)) {
		field, mapped := "columns."+column, p.Columns[column]
		switch {
		case from.Column(column) == nil:
			return tracker.Fieldf(field, "the board %s has no such column", from.Name())
		case to.Column(mapped) == nil:
			return tracker.Fieldf(field, "is mapped to a column that the board %s does not have", to.Name())
		case sources[mapped] != "":
			return tracker.Fieldf("columns", "%s and %s are both mapped to %s: each target column can be used only once", sources[mapped], column, mapped)
		}
		sources[mapped] = column
	}
	return nil
}

// CheckProjections returns a *tracker.FieldError if p conflicts with the tenant's
// other projections, enabled or not. It refuses one too many, a second one between
// the same boards, an inverse that maps a column back to another one, and a cycle of
// more than two boards. An older version of p in all is ignored.
func CheckProjections(all []Projection, p *Projection) error {
	others := slices.DeleteFunc(slices.Clone(all), func(o Projection) bool { return o.ID == p.ID })
	if len(others) >= ProjectionsMax {
		return tracker.Fieldf("projections", "must have at most %d per tenant", ProjectionsMax)
	}
	for i := range others {
		o := &others[i]
		switch {
		case o.FromBoardID == p.FromBoardID && o.ToBoardID == p.ToBoardID:
			return tracker.Fieldf("from, to", "the projection %s already connects these boards", o.Name())
		case o.FromBoardID == p.ToBoardID && o.ToBoardID == p.FromBoardID:
			if err := p.checkInverse(o); err != nil {
				return err
			}
		}
	}
	if path := projectionPath(others, p.ToBoardID, p.FromBoardID); path != nil {
		return tracker.Fieldf("from, to", "creates a cycle of projections: %s", strings.Join(append([]string{p.Name()}, path...), " → "))
	}
	return nil
}

// checkInverse refuses two projections between the same boards that disagree: a card
// would keep moving by itself.
func (p *Projection) checkInverse(o *Projection) error {
	for _, column := range slices.Sorted(maps.Keys(p.Columns)) {
		for _, back := range slices.Sorted(maps.Keys(o.Columns)) {
			if (p.Columns[column] == back) != (column == o.Columns[back]) {
				return tracker.Fieldf("columns."+column, "is mapped to %s, but the projection %s maps %s to %s: a card would move back and forth forever",
					p.Columns[column], o.Name(), back, o.Columns[back])
			}
		}
	}
	return nil
}

// projectionPath returns the names of the projections that lead from one board to
// another through a third; nil if there are none.
func projectionPath(all []Projection, from, to string) []string {
	paths := map[string][]string{from: {}}
	for boards := []string{from}; len(boards) > 0; boards = boards[1:] {
		for i := range all {
			o := &all[i]
			if o.FromBoardID != boards[0] || (o.FromBoardID == from && o.ToBoardID == to) {
				continue
			}
			path := append(slices.Clone(paths[o.FromBoardID]), o.Name())
			if o.ToBoardID == to {
				return path
			}
			if paths[o.ToBoardID] == nil {
				paths[o.ToBoardID] = path
				boards = append(boards, o.ToBoardID)
			}
		}
	}
	return nil
}
