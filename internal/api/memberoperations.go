package api

import "github.com/danielgtaylor/huma/v2"

// memberSource says from what a member's call is served.
type memberSource int

const (
	// fromView is member.View.
	fromView memberSource = iota
	// fromTheirs is that view with OnlyTheirs.
	fromTheirs
	// fromStore is for changes. The handler or the guard checks the owner, and the response has nothing of others.
	fromStore
)

// memberOperation says how a member may call an operation.
type memberOperation struct {
	source memberSource
	// guard, if set, checks the object in the path.
	guard func(*API, huma.Context) error
	// forecasts is set if the operation reads many cards or events. A tenant's members run one of these at a time.
	forecasts bool
}

// memberOperations defines the role member (T13, members). Every other operation of a tenant is denied.
var memberOperations = map[string]memberOperation{
	"get-tenant":     {},
	"get-usage":      {},
	"get-features":   {},
	"list-assignees": {},
	"list-pauses":    {},
	"get-progress":   {},
	"dry-run-plan":   {forecasts: true},
	"stream-events":  {},

	"list-boards": {},
	"get-board":   {},
	"view-board":  {},

	"list-board-people": {},
	"list-board-labels": {},

	"list-cards":              {},
	"get-card":                {},
	"get-card-timeline":       {},
	"get-change":              {},
	"explain-card":            {},
	"preview-card":            {},
	"list-card-effects":       {},
	"list-card-pull-requests": {},
	"list-comments":           {},
	"get-comment":             {},
	"get-display-names":       {},

	// API.changer rejects keyed cards.
	"create-card":      {source: fromStore},
	"edit-card":        {source: fromStore},
	"move-card":        {source: fromStore},
	"reorder-card":     {source: fromStore},
	"label-card":       {source: fromStore},
	"assign-card":      {source: fromStore},
	"delete-card":      {source: fromStore},
	"create-comment":   {source: fromStore},
	"bulk-label-cards": {source: fromStore},
	"bulk-move-cards":  {source: fromStore},

	"list-subscriptions":         {},
	"list-subscription-stats":    {},
	"list-subscription-versions": {},
	"get-subscription":           {},
	"get-subscription-cards":     {forecasts: true},
	"get-subscription-progress":  {},
	"get-subscription-impact":    {guard: theirTrigger},
	"log-subscription":           {},
	"log-subscriptions":          {},
	"dry-run-draft":              {forecasts: true},
	"dry-run-subscription":       {guard: theirTrigger, forecasts: true},

	// resource.edit checks the owner of the version that it replaces.
	"create-subscription":  {source: fromStore},
	"replace-subscription": {source: fromStore},
	"enable-subscription":  {source: fromStore},
	"disable-subscription": {source: fromStore},
	"delete-subscription":  {source: fromStore, guard: theirStartableTrigger},
	"pause-subscription":   {source: fromStore, guard: theirTrigger},
	"resume-subscription":  {source: fromStore},
	"run-subscription":     {source: fromStore, guard: theirStartableTrigger},
	"undo-subscription":    {source: fromStore, guard: theirTrigger},
	"dry-run-undo":         {source: fromStore, guard: theirTrigger},

	"list-bots":       {},
	"get-bot":         {},
	"get-bot-health":  {},
	"get-bots-health": {},

	"create-bot":          {source: fromStore},
	"replace-bot":         {source: fromStore},
	"test-bot":            {source: fromStore},
	"rotate-bot-secret":   {source: fromStore},
	"finish-bot-rotation": {source: fromStore},
	"cancel-bot-rotation": {source: fromStore},
	"delete-bot":          {source: fromStore, guard: theirStartableBot},
	"pause-bot":           {source: fromStore, guard: theirBot},
	"resume-bot":          {source: fromStore, guard: theirBot},

	"list-effects": {},
	"get-effect":   {},
	"get-causes":   {source: fromTheirs},
	"count-causes": {source: fromTheirs},
	"get-failures": {source: fromTheirs},
	"get-inbox":    {source: fromTheirs},

	// The check reads the whole tenant, and the response has only what the members' alerts have.
	"list-member-problems": {source: fromStore},

	// member.CheckDecision checks each row, also of a bulk decision.
	"replay-effect":  {source: fromStore},
	"rerun-effect":   {source: fromStore, guard: belowRunLimit},
	"release-effect": {source: fromStore},
	"discard-effect": {source: fromStore},
	"resolve-effect": {source: fromStore},
	"stop-effect":    {source: fromStore, guard: theirLaunch},
	"answer-effect":  {source: fromStore, guard: theirRun},
	"prepare-bulk":   {},
	"dry-run-bulk":   {},
	"get-bulk":       {source: fromStore, guard: theirBulk},
	"run-bulk":       {source: fromStore, guard: theirRunnableBulk},
	"stop-bulk":      {source: fromStore, guard: theirBulk},
}

// forMembers reports whether members may call an operation.
func forMembers(op *huma.Operation) bool {
	_, listed := memberOperations[op.OperationID]
	return listed || op.Metadata["everyone"] == true
}
