package mirror

import (
	"cmp"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Mapping says where a hook puts cards, and who or what caused a delivery.
type Mapping struct {
	HookID, BoardID          string
	OpenColumn, ClosedColumn string
	// NotPlannedColumn is empty if all closed issues are in ClosedColumn.
	NotPlannedColumn string
	// ClosesPulls is the hook's writes.close_pull_requests. Write-back clears it for a move that may not use it.
	ClosesPulls bool
	// Terminals has the ids of the board's terminal columns. Only write-back sets it.
	Terminals []string
	// ClosingColumn is where the move that is being written has led, if that closes the issue and the card has moved on.
	ClosingColumn string
	// Project has the statuses of the project that the board follows, with their columns; nil if
	// it follows none.
	Project *trigger.HookFollow
	// StatusIsLabel and Trash are as in provider.Info.
	StatusIsLabel, Trash bool
	// Outsiders is as in provider.Info.
	Outsiders provider.OutsiderRights
	// OnlyExisting says that issues without a card get none.
	OnlyExisting bool
	// DeletedSince is when the card was deleted on the board; zero if it was not.
	DeletedSince time.Time
	// Cause is what led to a bot's change. It is empty for people, because a person's
	// change begins a new chain.
	Cause tracker.Cause
}

// NewMapping returns the mapping of a hook. follow may be nil.
func NewMapping(hook *trigger.Hook, info provider.Info, follow *trigger.HookFollow) Mapping {
	return Mapping{
		HookID: hook.ID, BoardID: hook.BoardID, OpenColumn: hook.Columns.Open, ClosedColumn: hook.Columns.Closed, NotPlannedColumn: hook.Columns.NotPlanned,
		Project: editplan.ProjectOf(hook, follow), StatusIsLabel: info.StatusIsLabel, Trash: info.Trash, Outsiders: info.Outsiders,
		ClosesPulls: hook.Writes.ClosePullRequests == trigger.On,
	}
}

// Plan returns the part of the mapping that relates columns to states and statuses. Mapping can't embed that part,
// because its fields are released as those of github.Mapping.
func (m *Mapping) Plan() *editplan.Mapping {
	return &editplan.Mapping{
		BoardID: m.BoardID, OpenColumn: m.OpenColumn, ClosedColumn: m.ClosedColumn, NotPlannedColumn: m.NotPlannedColumn,
		ClosesPulls: m.ClosesPulls, Terminals: m.Terminals, ClosingColumn: m.ClosingColumn, Project: m.Project, StatusIsLabel: m.StatusIsLabel,
	}
}

func (m *Mapping) column(status, state string) string { return m.Plan().Column(status, state) }
func (m *Mapping) statusColumn(id string) string      { return m.Plan().StatusColumn(id) }
func (m *Mapping) statusKey() string                  { return m.Plan().StatusKey() }
func (m *Mapping) stateOf(card *tracker.Card) string  { return m.Plan().StateOf(card) }
func (m *Mapping) isNotPlanned(columnID string) bool  { return m.Plan().IsNotPlanned(columnID) }

// lacksColumn reports whether id names a status for which no column stands.
func (m *Mapping) lacksColumn(id string) bool { return id != "" && m.statusColumn(id) == "" }

// LacksStatusFor reports whether a card is in a column for which neither a known status nor an issue's state stands.
func (m *Mapping) LacksStatusFor(card *tracker.Card) bool {
	return m.follows(card) && m.Plan().LacksStatusFor(card.ColumnID)
}

// follows reports whether the card's column follows the hook's project. Another board has other
// columns, and may follow another project.
func (m *Mapping) follows(card *tracker.Card) bool {
	return m.Project != nil && card.BoardID == m.BoardID
}

// StatusFact returns what a card's mirror has about its status, and whether the card follows that.
func StatusFact(m Mapping, card *tracker.Card) (f tracker.Fact, followed bool) {
	return card.Upstream.Facts[m.statusKey()], m.follows(card)
}

// adoptFormerFacts moves the facts of a migrated card to their real keys, as far as the delivery tells
// those. Otherwise its labels would look new, and a consumed one would come back and launch again.
func (g *merge) adoptFormerFacts() {
	facts := g.card.Upstream.Facts
	if unknown, ok := facts[format1.FactUnknownState]; ok {
		state, known := g.snapshotFields()[fieldState]
		if c, ok := g.actionFields()[fieldState]; ok {
			state = c.from
			known = true
		}
		if _, written := facts[fieldState]; known && !written {
			storeFact(&g.card.Upstream, fieldState, tracker.Fact{Value: state, At: unknown.At})
		}
		if known {
			delete(facts, format1.FactUnknownState)
		}
	}
	for formerKey, f := range facts {
		if !strings.HasPrefix(formerKey, format1.FactLabel) && !strings.HasPrefix(formerKey, format1.FactAssignee) {
			continue
		}
		if key := g.listedKey(isLabel(formerKey), f.Value); key != "" {
			if _, written := facts[key]; !written {
				facts[key] = f
			}
			delete(facts, formerKey)
		}
	}
}

// listedKey returns the key of the label or assignee with a name; "" if the delivery does not mention it.
func (g *merge) listedKey(label bool, name string) string {
	fields := g.snapshotFields()
	for key, c := range g.actionFields() {
		fields[key] = cmp.Or(c.to, c.from)
	}
	for key, value := range fields {
		if isListed(key) && isLabel(key) == label && tracker.Fold(value) == tracker.Fold(name) {
			return key
		}
	}
	return ""
}
