package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"reflect"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SetFromFile is Set for a resource that a file lists. If the file leaves the resource unchanged, nothing that an
// application has renamed or removed since is an error. marks are the fields that Set would have rejected for that.
func SetFromFile[T any](refs *References, k *Kind[T], v *T, spec any) (found []tracker.FieldError, marks []string) {
	switch v := any(v).(type) {
	case *trigger.Subscription:
		return refs.setTriggerFromFile(v, spec.(*trigger.SubscriptionSpec))
	case *trigger.Hook:
		was := *v
		found = Set(refs, &Hooks, v, spec)
		if was.BoardID == v.BoardID { // connect sets the column, so the file may not know it
			refs.proposeNotPlanned(v, was.Columns.NotPlanned)
		}
		return found, nil
	case *trigger.Projection:
		was := *v
		found = Set(refs, &Projections, v, spec)
		was.Disabled = v.Disabled
		if marks = refs.excusedMarks(&was); len(marks) > 0 && reflect.DeepEqual(was.ProjectionSpec, v.ProjectionSpec) {
			return nil, marks
		}
		return found, nil
	}
	return Set(refs, k, v, spec), nil
}

func (r *References) setTriggerFromFile(s *trigger.Subscription, spec *trigger.SubscriptionSpec) (found []tracker.FieldError, marks []string) {
	given := spec
	marks = r.excusedMarks(s)
	sameFile := r.seesDeclaredBoard(s) && s.FileDigest == fileDigest(spec, &s.SubscriptionSpec)
	if sameFile || (len(marks) > 0 && r.isStoredAs(s, spec)) {
		// The stored ids replace the file's names. The checks still run, because the file may change the trigger's bot.
		given = new(Shown(s.SubscriptionSpec))
		given.Disabled = spec.Disabled
		given.MaxPerCard = spec.MaxPerCard
	} else {
		marks = nil
	}
	found = Set(r, &Subscriptions, s, given)
	if r.seesDeclaredBoard(s) {
		s.FileDigest = fileDigest(spec, &s.SubscriptionSpec)
	}
	found = slices.DeleteFunc(found, func(f tracker.FieldError) bool { return slices.Contains(marks, f.Field) })
	if len(marks) > 0 {
		marks = r.excusedMarks(s) // Set may have repaired some
	}
	return found, marks
}

// excusedMarks returns the marked fields of a stored resource that don't block a file: those that board changes have
// caused, and all of a members' trigger.
func (r *References) excusedMarks(v any) []string {
	if s, ok := v.(*trigger.Subscription); ok && s.ByMember {
		return Dangling(r, &Subscriptions, s)
	}
	fields := append(r.declaredMarks(v), r.inputMarks(v)...)
	for _, c := range ColumnRefs(v) {
		if b := r.Board(c.BoardID); b.IsDeclared() && !b.IsRetired() && b.Column(c.Column) == nil {
			fields = append(fields, c.Field)
		}
	}
	return fields
}

// seesDeclaredBoard reports whether a trigger's board is declared. Without a board, any board counts.
func (r *References) seesDeclaredBoard(s *trigger.Subscription) bool {
	if s.On.BoardID != "" {
		return r.Board(s.On.BoardID).IsDeclared()
	}
	for _, b := range r.Boards {
		if b.IsDeclared() {
			return true
		}
	}
	return false
}

// isStoredAs reports whether a file has a trigger's stored spec, with the same people and labels. A trigger has no
// digest if its file was last applied before its board was declared, or if its file is an export.
func (r *References) isStoredAs(s *trigger.Subscription, spec *trigger.SubscriptionSpec) bool {
	withoutLists := *r
	withoutLists.lists = nil
	next := *s
	_ = Set(&withoutLists, &Subscriptions, &next, spec) // only the spec matters
	return canonical(next.SubscriptionSpec) == canonical(s.SubscriptionSpec)
}

// fileDigest identifies a file's spec together with the spec that was stored for it. An edit of either changes it.
func fileDigest(file, stored *trigger.SubscriptionSpec) string {
	sum := sha256.Sum256([]byte(canonical(*file) + canonical(*stored)))
	return hex.EncodeToString(sum[:16])
}

// canonical returns a spec as JSON, without `disabled`. Decoding it once removes empty lists, as a store does.
func canonical(spec trigger.SubscriptionSpec) string {
	spec.Disabled = false
	text, _ := json.Marshal(spec) // specs come from JSON
	var decoded trigger.SubscriptionSpec
	_ = json.Unmarshal(text, &decoded)
	text, _ = json.Marshal(decoded)
	return string(text)
}
