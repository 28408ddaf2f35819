package api

import (
	"context"

	"github.com/triggerd/triggerd/internal/manage/config"
)

// SecretBody has a new secret. Without a body the server generates one.
type SecretBody struct {
	Secret string `json:"secret,omitempty" maxLength:"4096" doc:"the secret. If it is omitted, the stored one is kept, or a new one is generated and shown once"`
}

// registerSecret registers the operations that rotate a secret.
func (k *resource[T, V]) registerSecret(api *routeTable, path string) {
	onPost(api, path+"/secret", func(ctx context.Context, in *struct {
		ResourceEdit
		Body *SecretBody
	},
	) (*tagged[V], error) {
		if in.Body == nil {
			in.Body = &SecretBody{}
		}
		return k.rotate(ctx, &in.ResourceEdit, in.Body.Secret)
	}, named("rotate-"+k.kind.Name+"-secret", "Start rotating the "+noun(k.kind.Name)+"'s secret. Both secrets are valid until the rotation ends."), smallBody)
	onDelete(api, path+"/secret/previous", func(ctx context.Context, in *ResourceEdit) (*none, error) {
		return nil, k.endRotation(ctx, in, true)
	}, named("finish-"+k.kind.Name+"-rotation", "Finish the rotation. Only the new secret is valid."))
	onDelete(api, path+"/secret/next", func(ctx context.Context, in *ResourceEdit) (*none, error) {
		return nil, k.endRotation(ctx, in, false)
	}, named("cancel-"+k.kind.Name+"-rotation", "Cancel the rotation. Only the old secret is valid."))
}

// rotate begins a rotation. If no secret is given, the answer has a generated one.
func (k *resource[T, V]) rotate(ctx context.Context, in *ResourceEdit, given string) (*tagged[V], error) {
	generated := ""
	out, err := k.edit(ctx, &in.ResourceInput, &in.MatchInput, false, func(_ *config.References, next *T) (bool, error) {
		s, text := k.kind.Secret(next), given
		if text == "" && s.New != nil {
			generated = s.New()
			text = generated
		}
		changed, err := s.Rotate(k.Sealer, text, k.Store.Now())
		k.kind.Edited(next, k.Store.Now())
		return changed, err
	})
	if err == nil {
		_, _, secret := k.parts(&out.Body)
		*secret = generated
	}
	return out, err
}

// endRotation finishes a rotation, or cancels it.
func (k *resource[T, V]) endRotation(ctx context.Context, in *ResourceEdit, finish bool) error {
	_, err := k.edit(ctx, &in.ResourceInput, &in.MatchInput, false, func(_ *config.References, next *T) (bool, error) {
		k.kind.Edited(next, k.Store.Now())
		return true, k.kind.Secret(next).EndRotation(finish)
	})
	return err
}
