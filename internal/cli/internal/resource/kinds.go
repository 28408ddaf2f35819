package resource

import (
	"encoding/json"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The kinds.
type (
	// BoardKind selects boards.
	BoardKind struct{}
	// BotKind selects bots.
	BotKind struct{}
	// HookKind selects connections and hooks.
	HookKind struct{}
	// SubscriptionKind selects triggers.
	SubscriptionKind struct{}
	// ProjectionKind selects projections.
	ProjectionKind struct{}
)

func (BoardKind) resource() *Resource        { return &BoardResource }
func (BotKind) resource() *Resource          { return &BotResource }
func (HookKind) resource() *Resource         { return &hookResource }
func (SubscriptionKind) resource() *Resource { return &SubscriptionResource }
func (ProjectionKind) resource() *Resource   { return &projectionResource }

// The resources that the kinds select.
var (
	BoardResource = Resource{
		"board", "boards", "boards",
		view.BoardColumns,
		[]output.Column{
			{Head: "RETIRED COLUMNS", Show: view.RetiredColumns},
			{Head: "CARD URL", Path: "status.card_url"},
			{Head: "TERMINAL LABELS", Path: "status.terminal_labels"},
			{Head: "ONE ASSIGNEE", Path: "status.one_assignee"},
			{Head: "TIME ZONE", Path: "status.time_zone"},
		},
		nil,
	}
	BotResource = Resource{
		"bot", "bots", "bots",
		view.BotColumns, nil,
		func(answer []byte) bool {
			var bot trigger.BotSpec
			return json.Unmarshal(answer, &bot) == nil && launch.SecretOf(&bot) == launch.SecretSigns
		},
	}
	hookResource = Resource{
		"connection", "hooks", "connections",
		view.HookColumns, append(output.Columns("OPEN ISSUES:columns.open", "CLOSED ISSUES:columns.closed", "NOT PLANNED:columns.not_planned"), output.Column{Head: "IMPORT", Show: view.ImportOf}, output.Column{Head: "PROBLEM", Path: "status.github.problem"}, output.Column{Head: "CHANGED", Path: "status.updated_at"}),
		func([]byte) bool { return true },
	}
	SubscriptionResource = Resource{
		"trigger", "subscriptions", "triggers",
		view.SubColumns, append([]output.Column{{Head: "NEXT", Show: view.NextTimes}, {Head: "SKIPPED", Show: view.SkippedTimes}, {Head: "THEN", Show: view.ThenOf}}, output.Columns("MISSED:missed", "OVERLAP:overlap", "MODE:mode", "TO COLUMN:to_column", "CONSUME:consume", "RANK:rank", "MAX PER MINUTE:max_per_minute", "ARGS:args", "CHANGED:status.updated_at", "LAST EDITOR:status.changed_by", "MANAGED BY FILE:status.managed_by_file", "POLICY:status.policy")...),
		nil,
	}
	projectionResource = Resource{
		"projection", "projections", "projections",
		view.ProjectionColumns, output.Columns("COLUMNS:columns", "CHANGED:status.updated_at"),
		nil,
	}
)
