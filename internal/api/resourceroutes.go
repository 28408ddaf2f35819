package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// resourceMaxBytes allows a body with the largest subscription.
const resourceMaxBytes = 256 << 10

// saveWait is how long a subscription or a bot waits to be saved while the tenant saves others.
const saveWait = 10 * time.Second

func (k *resource[T, V]) register(api *routeTable) {
	all := "/v1/tenants/{tenant}/" + k.kind.Path
	path := all + "/{name}"
	bots := func(where string) func(*huma.Operation) {
		if k.kind.Name == config.Bots.Name {
			return botReads(where)
		}
		return func(*huma.Operation) {}
	}
	// Expressions may take a second to compile.
	saves := newCallLimit(2, false)
	saves.wait = saveWait
	k.memberCreations = newCallLimit(1, false)
	k.memberCreations.wait = saveWait
	compiles := func(o *huma.Operation) {
		if k.kind.Compile != nil {
			saves.apply(o)
		}
	}
	size := func(o *huma.Operation) {
		o.MaxBodyBytes = resourceMaxBytes
		compiles(o)
	}
	onGet(api, all, k.list, named("list-"+k.kind.Path, "List the tenant's "+noun(k.kind.Path)+", by name."), bots(botInObject))
	onPost(api, all, func(ctx context.Context, in *newResource[V]) (*made[V], error) {
		ctx, err := k.beforeSave(ctx, in.Tenant, false)
		if err != nil {
			return nil, err
		}
		return k.post(ctx, in)
	}, named("create-"+k.kind.Name, k.create), creates, size)
	onGet(api, path, func(ctx context.Context, in *ResourceInput) (*tagged[V], error) {
		var have *T
		out, err := k.edit(ctx, in, &MatchInput{}, false, func(_ *config.References, v *T) (bool, error) {
			have = v
			return false, nil
		})
		if err != nil || k.more == nil {
			return out, err
		}
		if err := k.more(ctx, have, &out.Body); err != nil {
			return nil, k.fail(err)
		}
		return out, nil
	}, named("get-"+k.kind.Name, "Get a "+noun(k.kind.Name)+"."), bots(botInPath))
	onPut(api, path, func(ctx context.Context, in *struct {
		ResourceEdit
		Body V
	},
	) (*tagged[V], error) {
		ctx, err := k.beforeSave(ctx, in.Tenant, true)
		if err != nil {
			return nil, err
		}
		return k.edit(ctx, &in.ResourceInput, &in.MatchInput, true, func(refs *config.References, next *T) (bool, error) {
			was := *next
			name, spec, secret := k.parts(&in.Body)
			if name != in.Name {
				return false, tracker.Fieldf("name", "can't be changed: create a new one, and delete this one")
			}
			// The spec says what the secret has to be.
			if err := k.set(ctx, refs, next, spec); err != nil || secret == nil {
				return true, err
			}
			if err := k.keepToken(ctx, &was, next, &in.Body); err != nil {
				return true, err
			}
			return true, k.keep(k.kind.Secret(next), *secret)
		})
	}, named("replace-"+k.kind.Name, k.replace), size)
	onDelete(api, path, k.drop, named("delete-"+k.kind.Name, k.delete), func(o *huma.Operation) { o.DefaultStatus = http.StatusOK })
	if k.kind.Secret != nil {
		k.registerSecret(api, path)
	}
	if k.kind.Switch != nil {
		k.registerSwitch(api, path, compiles)
	}
}

// beforeSave lets a trigger wait for the tenant's earlier changes. It precedes all reads, so that the trigger can name a
// board that was just sent.
func (k *resource[T, V]) beforeSave(ctx context.Context, tenantID string, edits bool) (context.Context, error) {
	if k.kind.Name != config.Subscriptions.Name {
		return ctx, nil
	}
	return k.awaitOutboxes(ctx, tenantID, edits)
}

// registerSwitch registers the operations that enable and disable a resource.
func (k *resource[T, V]) registerSwitch(api *routeTable, path string, compiles func(*huma.Operation)) {
	onPost(api, path+"/enable", func(ctx context.Context, in *struct {
		ResourceEdit
		Body *noBody
	},
	) (*tagged[V], error) {
		ctx, err := k.beforeSave(ctx, in.Tenant, false)
		if err != nil {
			return nil, err
		}
		return k.edit(ctx, &in.ResourceInput, &in.MatchInput, false, func(refs *config.References, next *T) (bool, error) {
			if !*k.kind.Switch(next).Disabled {
				return false, nil
			}
			want := *next
			*k.kind.Switch(&want).Disabled = false
			_, spec, _ := k.parts(new(k.show(refs, &want)))
			err := k.set(ctx, refs, next, spec)
			if f, ok := errors.AsType[faults](err); ok {
				err = huma.Error409Conflict("the "+noun(k.kind.Name)+" can't be enabled, because some fields are no longer valid: edit it first", f.fields("")...)
			}
			return true, err
		})
	}, named("enable-"+k.kind.Name, "Enable the "+noun(k.kind.Name)+" for events from now on."), smallBody, compiles)
	onPost(api, path+"/disable", func(ctx context.Context, in *struct {
		ResourceEdit
		Body *noBody
	},
	) (*tagged[V], error) {
		return k.edit(ctx, &in.ResourceInput, &in.MatchInput, false, func(_ *config.References, next *T) (bool, error) {
			if *k.kind.Switch(next).Disabled {
				return false, nil
			}
			*k.kind.Switch(next).Disabled = true
			k.kind.Edited(next, k.Store.Now())
			return true, nil
		})
	}, named("disable-"+k.kind.Name, "Disable the "+noun(k.kind.Name)+". Its queued effects end with the outcome subscription_disabled."), smallBody)
}
