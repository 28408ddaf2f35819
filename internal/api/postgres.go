package api

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// prunePage is how many cards one request compares with the application's.
	prunePage = 1000
)

// postgresImport says how far the changes up to a mark have reached triggerd.
type postgresImport struct {
	Mark    int64 `json:"mark" doc:"the position of the latest change to wait for"`
	Pending bool  `json:"pending" doc:"a change up to the mark has yet to be applied, and is not stuck"`
	Left    int64 `json:"left" doc:"how many boards and cards are known to be left to import"`
	Stuck   int64 `json:"stuck" doc:"how many of the tenant's boards and cards are stuck"`
}

// postgresPruned is the result of comparing a page of triggerd's cards with the application's.
type postgresPruned struct {
	Missing int    `json:"missing" doc:"how many of them PostgreSQL has no copy of. Those that the queries don't return are deleted soon"`
	Next    string `json:"next,omitempty" doc:"the value of after for the next request; absent after the last"`
}

type postgresPruneInput struct {
	TenantInput
	After string `query:"after" maxLength:"4000" pattern:"^[A-Za-z0-9_-]*$" doc:"the field next of the previous response"`
}

func (a *API) registerPostgres(api *routeTable) {
	onGet(api, "/v1/postgres/tenants", a.postgresTenants,
		named("list-postgres-tenants", "List the tenants that the application's PostgreSQL feeds. A page can be empty, and still not be the last. For admins."), forAdmins)
	onPost(api, "/v1/tenants/{tenant}/postgres/import", a.startPostgresImport,
		named("start-postgres-import", "Make the application's PostgreSQL send all of the tenant's boards and cards. With --application-handler, that creates the tenant. For admins."),
		smallBody, forAdmins, createsTenant)
	onGet(api, "/v1/tenants/{tenant}/postgres/import", func(ctx context.Context, in *struct {
		TenantInput
		Mark int64 `query:"mark" minimum:"0" doc:"the field mark of an earlier response; by default the present one"`
	},
	) (*one[postgresImport], error) {
		return a.postgresProgress(ctx, in.Tenant, in.Mark)
	}, named("get-postgres-import", "Get how far the tenant's changes and imports from PostgreSQL are. For admins."), forAdmins)
	onPost(api, "/v1/tenants/{tenant}/postgres/prune", a.prunePostgres,
		named("prune-postgres", "Delete those of a page of keyed cards and declared boards that the application's queries no longer return. For admins."), smallBody, forAdmins)
}

// createsTenant marks an operation whose handler decides about a tenant that doesn't exist.
func createsTenant(o *huma.Operation) { mark(o, "creates_tenant", true) }

// provisions reports whether an import creates its tenant.
func (a *API) provisions() bool { return a.Provisioner != nil && a.Provisioner.HasHandler }

// errNoPostgres is the response of a server that lacks the setting.
func errNoPostgres() error {
	return huma.Error409Conflict("the application's PostgreSQL is not configured: give the server --application-postgres (TRIGGERD_APPLICATION_POSTGRES)")
}

// failPostgres is fail for an error that may be the application database's. Only admins get such a response.
func (a *API) failPostgres(err error) error {
	if failure, ok := errors.AsType[*pgoutbox.Error](err); ok {
		return huma.Error409Conflict(failure.Error())
	}
	return a.fail(err)
}

// postgresTenant is a tenant that PostgreSQL feeds.
type postgresTenant struct {
	ID string `json:"id"`
}

// postgresTenants also lists the imported tenants that are not marked, because triggerd's backup may be older. If an import
// creates its tenant, it also lists those that triggerd lacks. It omits a deleted customer whom a restore has brought back.
func (a *API) postgresTenants(ctx context.Context, in *struct{ PageInput }) (*one[Page[postgresTenant]], error) {
	const list = "postgres-tenants"
	if a.Postgres == nil {
		return nil, errNoPostgres()
	}
	after, err := readCursor(list, in.After)
	if err != nil {
		return nil, a.fail(err)
	}
	imported, err := a.Postgres.ImportedTenants(ctx)
	if err != nil {
		return nil, a.failPostgres(err)
	}
	slices.Sort(imported)
	tenants, err := a.Store.Tenants().Page(ctx, "", after, in.Limit)
	if err != nil {
		return nil, a.fail(err)
	}
	isFed := make(map[string]bool)
	if a.provisions() {
		first, isListed := slices.BinarySearch(imported, after)
		if isListed {
			first++
		}
		for _, id := range imported[first:min(first+in.Limit, len(imported))] {
			isFed[id] = true
		}
	}
	for i := range tenants {
		t := &tenants[i]
		_, isImported := slices.BinarySearch(imported, t.ID)
		isFed[t.ID] = (t.Postgres || isImported) && t.DeletingAt.IsZero()
	}
	// Both lists begin after the same id, so the first ids of their union are complete.
	ids := slices.Sorted(maps.Keys(isFed))
	page := Page[postgresTenant]{Items: []postgresTenant{}}
	if len(ids) >= in.Limit {
		ids = ids[:in.Limit]
		page.Next = newCursor(list, ids[in.Limit-1])
	}
	deleted, err := a.Postgres.DeletedTenants(ctx, ids)
	if err != nil {
		return nil, a.failPostgres(err)
	}
	for _, id := range ids {
		if isFed[id] && !slices.Contains(deleted, id) {
			page.Items = append(page.Items, postgresTenant{ID: id})
		}
	}
	return &one[Page[postgresTenant]]{page}, nil
}

func (a *API) startPostgresImport(ctx context.Context, in *struct{ TenantInput }) (*one[postgresImport], error) {
	_, missing := a.Store.Tenants().Get(ctx, "", in.Tenant)
	isNew := errors.Is(missing, tracker.ErrNotFound)
	if missing != nil && (!isNew || !a.provisions()) {
		return nil, a.fail(missing)
	}
	if a.Postgres == nil {
		return nil, errNoPostgres()
	}
	if err := a.Postgres.Check(ctx); err != nil {
		return nil, a.failPostgres(err)
	}
	if a.provisions() {
		if err := a.provisionImported(ctx, in.Tenant, isNew); err != nil {
			return nil, a.failPostgres(err)
		}
	}
	if err := a.Postgres.Import(ctx, in.Tenant); err != nil {
		return nil, a.failPostgres(err)
	}
	noteChange(ctx, "import", in.Tenant, nil, map[string]time.Time{"began_at": a.Store.Now()})
	return a.postgresProgress(ctx, in.Tenant, 0)
}

// provisionImported gives a tenant what it lacks. It creates only a tenant that the application has, so a misspelt id
// gets tracker.ErrNotFound.
func (a *API) provisionImported(ctx context.Context, tenantID string, isNew bool) error {
	pending, err := a.Postgres.Pending(ctx, tenantID, nil)
	isKnown := !isNew || pending.TenantImported
	if err == nil && !isKnown {
		isKnown, err = a.Postgres.HasBoards(ctx, tenantID)
	}
	switch {
	case err != nil:
		return err
	case !isKnown:
		return tracker.ErrNotFound
	}
	return a.Provisioner.Tenant(ctx, tenantID, "")
}

// postgresProgress takes the present mark if mark is 0.
func (a *API) postgresProgress(ctx context.Context, tenantID string, mark int64) (*one[postgresImport], error) {
	if a.Postgres == nil {
		return nil, errNoPostgres()
	}
	var upTo *int64
	if mark > 0 {
		upTo = &mark
	}
	pending, err := a.Postgres.Pending(ctx, tenantID, upTo)
	if err != nil {
		return nil, a.failPostgres(err)
	}
	if !pending.TenantImported {
		return nil, errNotImported()
	}
	if upTo == nil {
		mark = pending.Mark
	}
	backlog, err := a.Postgres.Backlog(ctx, tenantID)
	if err != nil {
		return nil, a.failPostgres(err)
	}
	return &one[postgresImport]{postgresImport{Mark: mark, Pending: pending.IsPending, Left: backlog.Imports, Stuck: backlog.Stuck}}, nil
}

func errNotImported() error {
	return huma.Error409Conflict("the application's PostgreSQL doesn't copy this tenant: import it")
}

// prunePostgres compares a page of cards, and after the last page the boards. The deletions arrive like any change, so
// they can't overtake a new card.
func (a *API) prunePostgres(ctx context.Context, in *postgresPruneInput) (*one[postgresPruned], error) {
	const list = "postgres-prune"
	if a.Postgres == nil {
		return nil, errNoPostgres()
	}
	params := tracker.CardListParams{TenantID: in.Tenant, Limit: prunePage}
	switch after, err := readCursor(list, in.After); {
	case err != nil:
		return nil, a.fail(err)
	case after != "" && json.Unmarshal([]byte(after), &params.After) != nil:
		return nil, a.fail(errCursor())
	}
	if pending, err := a.Postgres.Pending(ctx, in.Tenant, nil); err != nil {
		return nil, a.failPostgres(err)
	} else if !pending.TenantImported {
		return nil, errNotImported()
	}
	page, err := a.Store.CardList(bytelimit.Bare(ctx), params)
	if err != nil {
		return nil, a.fail(err)
	}
	var keys []string
	for i := range page.Cards {
		if key := page.Cards[i].AppKey; key != "" {
			keys = append(keys, key)
		}
	}
	var pruned postgresPruned
	if pruned.Missing, err = a.Postgres.Prune(ctx, in.Tenant, pgoutbox.KindCard, keys); err != nil {
		return nil, a.failPostgres(err)
	}
	if page.Next != nil {
		noteChange(ctx, "import", in.Tenant, nil, pruned)
		next, err := json.Marshal(page.Next)
		pruned.Next = newCursor(list, string(next))
		return &one[postgresPruned]{pruned}, err
	}
	names, err := declaredBoardNames(ctx, a.Store, in.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	boards, err := a.Postgres.Prune(ctx, in.Tenant, pgoutbox.KindBoard, names)
	if err != nil {
		return nil, a.failPostgres(err)
	}
	pruned.Missing += boards
	noteChange(ctx, "import", in.Tenant, nil, pruned)
	return &one[postgresPruned]{pruned}, nil
}

// declaredBoardNames returns the ids of a tenant's declared boards, apart from the deleted ones.
func declaredBoardNames(ctx context.Context, store trigger.Tables, tenantID string) (names []string, _ error) {
	const pageSize = 100
	for after := ""; ; {
		page, err := store.Boards().Page(ctx, tenantID, after, pageSize)
		for i := range page {
			if after = page[i].ID; page[i].IsDeclared() && !page[i].IsRetired() {
				names = append(names, page[i].Name())
			}
		}
		if err != nil || len(page) < pageSize {
			return names, err
		}
	}
}
