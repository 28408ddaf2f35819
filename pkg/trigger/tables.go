package trigger

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Table stores documents of one kind, such as bots, by tenant and id. The tenant is
// empty for what belongs to the installation, such as tenants and tokens.
//
// KeyOf says where a document is stored, and until when. The store deletes it some time
// after Key.ExpireAt, and may return it until then.
//
// What people configure is stored by its name (PlaceOf), which its id begins with
// (tracker.NewID). Get and Delete accept the name, too. With the id they don't find a later
// document of that name.
type Table[T any] interface {
	// Get returns the document, or tracker.ErrNotFound.
	Get(ctx context.Context, tenantID, id string) (*T, error)
	// List returns all documents of a tenant, by id.
	List(ctx context.Context, tenantID string) ([]T, error)
	// Page returns up to limit documents of a tenant by id, from the first id after
	// afterID. A database reads only these.
	Page(ctx context.Context, tenantID, afterID string, limit int) ([]T, error)
	// Save writes v. Its revision must be one more than the stored revision, or 1 if v is
	// new. Otherwise it returns tracker.ErrConflict. If replicas of several versions share
	// the store, fields that this version does not know stay.
	Save(ctx context.Context, v *T) error
	// Delete deletes the document. It returns tracker.ErrConflict if that has another
	// revision, or tracker.ErrNotFound.
	Delete(ctx context.Context, tenantID, id string, revision int64) error
}

// Tables has a table for each kind of document that is written as a whole. A store
// needs to implement Table only once.
type Tables interface {
	AlertIndex
	BoardListStore
	ConnectedHooks

	// These tables have what people configure, by name.

	Boards() Table[tracker.Board]
	Bots() Table[Bot]
	Hooks() Table[Hook]
	Subscriptions() Table[Subscription]
	Projections() Table[Projection]

	// These have what triggerd remembers about a tenant, for a time.

	Audit() Table[AuditEntry]
	Bulks() Table[Bulk]
	BulkRows() Table[BulkRows]
	Receipts() Table[Receipt]
	Usage() Table[Usage]
	Instances() Table[Instance]
	HookStates() Table[HookState]

	// These belong to the installation: their documents have an empty tenant.

	Tenants() Table[Tenant]
	Tokens() Table[Token]
	Pauses() Table[Pause]
	Replicas() Table[Replica]
	Fleet() Table[Fleet]

	// SubscriptionRefs returns the versions of the enabled subscriptions. The tail calls
	// it often, so it should read an index only.
	SubscriptionRefs(ctx context.Context, tenantID string) ([]SubscriptionRef, error)
	// TokenByHash returns the token, active or not, or tracker.ErrNotFound.
	TokenByHash(ctx context.Context, hash string) (*Token, error)
	// TokensGet returns the tokens with these ids, in any order. It leaves out those that do not
	// exist.
	TokensGet(ctx context.Context, ids []string) ([]Token, error)
	// TokensRevoke revokes all tokens of a tenant with one write.
	TokensRevoke(ctx context.Context, tenantID string, at time.Time) error
	// HooksWithToken returns the hooks of all tenants that have a Token, in any order. It is
	// called every few seconds, so its cost must not depend on the other hooks.
	HooksWithToken(ctx context.Context) ([]HookRef, error)
	// TenantsDeleting returns the tenants that are being deleted, in any order. It is
	// called every few seconds, so its cost must not depend on the other tenants.
	TenantsDeleting(ctx context.Context) ([]Tenant, error)
}

// Key says where a document is stored.
type Key struct {
	TenantID, ID string
	// Revision grows by 1 with every write.
	Revision int64
	// ExpireAt is when the document may be deleted; zero if it stays.
	ExpireAt time.Time
}

// KeyOf returns the key of a document. doc is a pointer to a type that has a Table.
func KeyOf(doc any) Key {
	switch d := doc.(type) {
	case *tracker.Board:
		return Key{d.TenantID, d.ID, d.Revision, time.Time{}}
	case *BoardList:
		return Key{d.TenantID, d.ID, d.Revision, time.Time{}}
	case *Bot:
		return Key{d.TenantID, d.ID, d.Revision, time.Time{}}
	case *Hook:
		return Key{d.TenantID, d.ID, d.Revision, time.Time{}}
	case *Subscription:
		return Key{d.TenantID, d.ID, d.Revision, time.Time{}}
	case *Projection:
		return Key{d.TenantID, d.ID, d.Revision, time.Time{}}

	case *AuditEntry:
		return Key{d.TenantID, d.ID, d.Revision, d.At.Add(cmp.Or(d.Retention, auditKept))}
	case *Bulk:
		return Key{d.TenantID, d.ID, d.Revision, d.CreatedAt.Add(bulkKept)}
	case *BulkRows:
		return Key{d.TenantID, d.ID, d.Revision, d.CreatedAt.Add(bulkKept)}
	case *Receipt:
		if d.FormResult != nil {
			return Key{d.TenantID, d.ID, d.Revision, d.At.Add(formResultKept)}
		}
		if d.ResourceID != "" {
			return Key{d.TenantID, d.ID, d.Revision, d.At.Add(createKeyKept)}
		}
		return Key{d.TenantID, d.ID, d.Revision, d.At.Add(deliveriesKept)}
	case *Instance:
		return Key{d.TenantID, d.BotID + "/" + d.Name, d.Revision, d.At.Add(instanceKept)}
	case *HookState:
		return Key{d.TenantID, d.ID, d.Revision, d.At.Add(hookStateKept)}
	case *Usage:
		return Key{d.TenantID, d.Day, d.Revision, d.At.Add(usageKept)}

	case *Tenant:
		return Key{"", d.ID, d.Revision, time.Time{}}
	case *Token:
		return Key{"", d.ID, d.Revision, d.expireAt()}
	case *Pause:
		return Key{"", d.TenantID + "/" + d.BotID, d.Revision, time.Time{}} // one for each bot, tenant, and for all
	case *Replica:
		return Key{"", d.Name, d.Revision, d.At.Add(replicaKept)}
	case *Fleet:
		return Key{"", FleetID, d.Revision, time.Time{}}
	}
	panic(fmt.Sprintf("KeyOf(%T): no table has such documents", doc))
}

// PlaceOf returns what a table of T stores a document under: its name, if it has one, and
// otherwise its id.
func PlaceOf[T any](id string) string {
	switch any((*T)(nil)).(type) {
	case *tracker.Board, *Bot, *Hook, *Subscription, *Projection:
		return tracker.NameOf(id)
	}
	return id
}

// SubscriptionRef identifies one version of a subscription. UpdatedAt is part of it,
// because a subscription that is deleted and created again starts at revision 1.
type SubscriptionRef struct {
	ID        string    `json:"id"`
	Revision  int64     `json:"revision"`
	UpdatedAt time.Time `json:"updated_at"`
}

// HookRef identifies one version of a hook.
type HookRef struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	Revision int64  `json:"revision"`
}

// How long a Receipt is kept: of a form's result, of an API call or a form, and of a webhook.
const (
	formResultKept = 10 * time.Minute
	createKeyKept  = 24 * time.Hour
	deliveriesKept = 30 * 24 * time.Hour
)

// Receipt remembers a request that may come again: a webhook, by its delivery id, an
// API call that creates something, by its Idempotency-Key, or a form of the web UI.
type Receipt struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	Revision int64  `json:"revision"`
	// Fingerprint is a hash of the request. Another request must not use its key.
	Fingerprint string `json:"fingerprint,omitempty"`
	// ResourceID is the id of what an API call creates; empty for a webhook.
	ResourceID string    `json:"resource_id,omitempty"`
	At         time.Time `json:"at"`
	// Pull is set on the receipt of a pull request: the latest state that its tracker has reported.
	Pull *tracker.PullRequest `json:"pull,omitempty"`
	// Problems is set on the one receipt of a tenant's alerts.
	Problems *ProblemLedger `json:"problems,omitempty"`
	// Link is set on the receipt of a link that custom events without ids name.
	Link *LinkHistory `json:"link,omitempty"`
	// BackupAt is set on the receipt of a restore: when its backup began.
	BackupAt time.Time `json:"backup_at,omitempty,omitzero"`
	// Waited is set on the receipts that Subscription.Waited names.
	Waited []WaitedSpan `json:"waited,omitempty"`
	// FormResult is set on the receipt of a form's response. It has a copy for each session that may read it.
	FormResult []Sealed `json:"form_result,omitempty"`
	// PostgresLease and PostgresReport are set on the two receipts of the reader of an application's PostgreSQL.
	PostgresLease  *pgoutbox.Lease  `json:"postgres_lease,omitempty"`
	PostgresReport *pgoutbox.Report `json:"postgres_report,omitempty"`
	// Task is set on the receipt of long work that the web UI has started: its progress, as JSON.
	Task string `json:"task,omitempty"`
}

// LinkHistory is a link's state before and after the latest request that gave it an event.
type LinkHistory struct {
	Before LinkState `json:"before"`
	After  LinkState `json:"after"`
}

// LinkState names the latest custom event for a link.
type LinkState struct {
	Kind tracker.Kind `json:"kind"`
	Seq  int64        `json:"seq"`
	// OtherSeq is the seq of the link's latest event of another kind; 0 if there is none.
	OtherSeq int64 `json:"other_seq"`
}

// Usage counts the launches of a tenant on one day (W13, limits).
type Usage struct {
	TenantID string    `json:"tenant_id"`
	Day      string    `json:"day"` // 2026-12-23, in UTC
	Launches int       `json:"launches"`
	Revision int64     `json:"revision"`
	At       time.Time `json:"at"` // of the first one
}

const usageKept = 48 * time.Hour

// Instance is a process that fetches launches of a bot (BotPull).
type Instance struct {
	TenantID string `json:"tenant_id"`
	BotID    string `json:"bot_id"`
	Name     string `json:"name"`
	Revision int64  `json:"revision"`
	// At is the time of its latest fetch.
	At time.Time `json:"at"`
	// Keeps lists the cards, by id, whose launches no other instance shall get.
	Keeps []string `json:"keeps,omitempty"`
	// For has the tracker.PersonKey of each person whose launches it fetches. If empty, it is for everybody.
	For []string `json:"for,omitempty"`
	// Repositories has the repositories whose launches it fetches, from ParseRepository. If empty, it fetches all.
	Repositories []string `json:"repositories,omitempty"`
	// Stranded has what it has reported with its latest fetch.
	Stranded []Stranded `json:"stranded,omitempty"`
	// Busy is set if its latest fetch asked for no launches.
	Busy bool `json:"busy,omitempty"`
	// Disconnected is set if the instance closed the connection during its latest fetch.
	Disconnected bool `json:"disconnected,omitempty"`
}

const (
	instanceKept = 7 * 24 * time.Hour
	// instanceAway is how long after its latest fetch a process counts as away. A fetch waits for up to a
	// minute.
	instanceAway = 90 * time.Second
)

// Away reports whether the process has stopped fetching launches.
func (i *Instance) Away(now time.Time) bool { return now.Sub(i.At) >= instanceAway }

// Replica is the heartbeat of a replica. The replicas share the work by these. Wrong
// heartbeats cost speed, never correctness.
type Replica struct {
	Name     string    `json:"name"`
	Revision int64     `json:"revision"`
	At       time.Time `json:"at"`
	// Release is the replica's release of triggerd, as in ReleaseCurrent. It is 0 up to 0.12.0.
	Release int `json:"release,omitempty"`
	// SendsKeys is always set. Beside a replica without it, one of 0.12.0 gives its rows no Effect.Key.
	SendsKeys bool `json:"sends_keys,omitempty"`
	// SealKeyIDs has the ids of the replica's seal keys, separated by spaces. They are no secret.
	SealKeyIDs string `json:"seal_key_ids,omitempty"`
	// The rest is for people.
	StartedAt time.Time `json:"started_at,omitempty,omitzero"`
	Version   string    `json:"version,omitempty"`
	// Slots is how many launches the replica executes at once, and Busy how many it does now.
	Slots int `json:"slots,omitempty"`
	Busy  int `json:"busy,omitempty"`
	// MemberLimits has the replica's defaults, for `doctor`.
	MemberLimits MemberLimits `json:"member_limits,omitempty,omitzero"`
	// Postgres says whether the replica can read an application's PostgreSQL, for the health check.
	Postgres pgoutbox.Setting `json:"postgres,omitempty"`
}

// ReleaseCurrent is the minor version of this release: 13 for 0.13.0.
const ReleaseCurrent = 13

// replicaKept is how long the heartbeat of a killed replica is kept.
const replicaKept = 24 * time.Hour
