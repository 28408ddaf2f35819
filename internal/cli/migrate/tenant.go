package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tenantsKept limits the tenants in memory. Documents are read tenant by tenant, so each step reads a
// tenant at most once.
const tenantsKept = 100

// tenant has what the conversion of a tenant's documents needs to know about its configuration.
type tenant struct {
	id string
	// resources has boards, bots, hooks, triggers and projections by their UUID.
	resources map[string]resource
	hooks     []trigger.Hook // converted
	// lastNumber is the highest card number, once it has been read.
	lastNumber *int64
}

// resource is part of a resource's document, in either format.
type resource struct {
	ID       string `json:"id"`
	Name     string `json:"name"` // only in format 1
	PausedBy string `json:"paused_by"`
	Guard    struct {
		DiscardTo int64 `json:"discard_to"`
	} `json:"guard"`
}

// tenant returns a tenant, which need not exist.
func (m *migration) tenant(ctx context.Context, id string) (*tenant, error) {
	if t, ok := m.loaded.Get(id); ok {
		return t, nil
	}
	t := &tenant{id: id, resources: map[string]resource{}}
	var head trigger.Head
	if _, err := findOne(ctx, m, collHeads, bson.M{"_id": id}, nil, &head); err != nil {
		return nil, fmt.Errorf("read the head of %s: %w", id, err)
	}
	lastSeq := "~" + strconv.FormatInt(head.Seq, 10)
	for coll, suffix := range map[string]string{collBoards: "", collBots: "", collHooks: "", collSubscriptions: lastSeq, collProjections: lastSeq} {
		if err := t.assignIDs(ctx, m, coll, suffix); err != nil {
			return nil, fmt.Errorf("read the %s of %s: %w", coll, id, err)
		}
	}
	err := stream(ctx, m.db.Collection(collHooks), ofTenant(id), byKey, func(_ bson.Raw, h *oldHook) error {
		t.hooks = append(t.hooks, t.hook(h))
		return nil
	}, nil)
	if err != nil {
		return nil, fmt.Errorf("read the hooks of %s: %w", id, err)
	}
	m.loaded.Put(id, t, tenantsKept)
	return t, nil
}

// assignIDs gives the resources of a collection their new ids (package format1). A resource keeps
// its name, unless a version with format 2 has created another one of that name.
func (t *tenant) assignIDs(ctx context.Context, m *migration, coll, suffix string) error {
	var old []resource
	taken := map[string]bool{}
	reserved := map[string]bool{}
	err := stream(ctx, m.db.Collection(coll), ofTenant(t.id), byKey, func(_ bson.Raw, r *resource) error {
		if r.Name != "" {
			old = append(old, *r)
			reserved[r.Name] = true
			return nil
		}
		taken[tracker.NameOf(r.ID)] = true
		if uuid := format1.UUID(r.ID); uuid != "" {
			t.resources[uuid] = *r
		}
		return nil
	}, nil)
	for _, r := range old {
		uuid := r.ID
		if _, copied := t.resources[uuid]; copied { // by a run that ended before it deleted the original
			continue
		}
		name := r.Name
		for n := 1; taken[name] || name != r.Name && reserved[name]; n++ {
			ending := "-old" + strconv.Itoa(n)
			name = r.Name[:min(len(r.Name), tracker.NameMaxBytes-len(ending))] + ending
		}
		taken[name] = true
		r.ID = name + "~" + uuid + suffix
		t.resources[uuid] = r
	}
	return err
}

// ref converts a reference: a resource's UUID, alone or after a prefix such as "bot:". Anything else
// stays, including the UUIDs of deleted resources.
func (t *tenant) ref(text string) string {
	i := strings.LastIndexByte(text, ':') + 1
	if r, ok := t.resources[text[i:]]; ok {
		return text[:i] + r.ID
	}
	return text
}

// refs converts references in place.
func (t *tenant) refs(fields ...*string) {
	for _, f := range fields {
		*f = t.ref(*f)
	}
}

// expression replaces the UUIDs of resources in CEL by their names, which is what card.board and
// the like are now.
func (t *tenant) expression(source string) string {
	for _, uuid := range slices.Sorted(maps.Keys(t.resources)) {
		source = strings.ReplaceAll(source, uuid, tracker.NameOf(t.ref(uuid)))
	}
	return source
}

// template applies expression to each ${…} of a text.
func (t *tenant) template(text string) string {
	for _, source := range exprtext.All(text) {
		text = strings.Replace(text, "${"+source+"}", "${"+t.expression(source)+"}", 1)
	}
	return text
}
