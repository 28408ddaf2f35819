package web

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
)

// A form that edits an object carries the version that its visitor began with. Saving compares three versions: that
// one, the visitor's and the stored one. What only one side has changed is kept. If both have changed the same part,
// the form comes back with both values, and the next save replaces the stored one.

// The hidden fields of such a form.
const (
	beganField = "began"
	etagField  = "etag"
	// seenField identifies the stored values that a conflict has shown.
	seenField = "seen"
)

// began is the version that a form began with.
type began struct {
	// Value is the object, encoded. ETag may be empty.
	Value, ETag string
}

// begin gives the page's form its version: the stored object, or in a form that was sent, the one that it had.
func begin[T any](c *call, etag string, stored T) {
	if c.PostForm.Has(beganField) {
		c.began = began{Value: c.PostForm.Get(beganField), ETag: c.PostForm.Get(etagField)}
		return
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(stored) // it has come from JSON
	c.began = began{Value: base64.RawURLEncoding.EncodeToString([]byte(text.String())), ETag: etag}
}

// Began returns the version for the template "began".
func (v *view) Began() began { return v.call.began }

// beganWith returns the object that the request's form began with; nil if the request has none.
func beganWith[T any](c *call) (*T, error) {
	if !c.PostForm.Has(beganField) {
		return nil, nil
	}
	var value T
	text, err := base64.RawURLEncoding.DecodeString(c.PostForm.Get(beganField))
	if err != nil || json.Unmarshal(text, &value) != nil {
		return nil, &client.Error{Status: http.StatusBadRequest, Problem: true, Detail: "the form is invalid: reload the page"}
	}
	return &value, nil
}

// edit saves a form's version of an object. T has the part of the object that the form is about.
type edit[T any] struct {
	mine  T
	read  func() (stored T, etag string, err error)
	write func(value T, etag string) error
	// part, if set, names the part that a field belongs to. The fields of a part are never mixed from two people,
	// because nobody has seen that combination. Otherwise each field is a part.
	part func(field string, stored T) string
	// labels has what the form calls its fields, if editor.FieldLabel does not know.
	labels map[string]string
	// states has the words for a tick that was kept, by its label and value, such as "Disabled: yes".
	states map[string]string
	// describe, if set, adapts a conflict to the object.
	describe func(conflict *editConflict, stored T)
}

// save writes the edit. It returns a sentence, after a space, if it has kept changes that were made in the meantime.
func (e *edit[T]) save(c *call) (kept string, err error) {
	before, err := beganWith[T](c)
	if err != nil {
		return "", err
	}
	who := "someone else has changed it in the meantime"
	if etag := c.PostForm.Get(etagField); etag != "" {
		err = e.write(e.mine, etag)
		refused, _ := errors.AsType[*client.Error](err)
		if before == nil || !isStatus(err, http.StatusPreconditionFailed) {
			return "", err
		}
		who, _, _ = strings.CutLast(refused.Detail, ": ") // without the advice for programs
	}
	for range retry.Attempts(c.Context()) {
		if kept, err = e.merge(c, before, who); !isStatus(err, http.StatusPreconditionFailed) {
			break
		}
	}
	return kept, err
}

// merge writes the visitor's changes into the stored object, unless there is a conflict that they have not seen.
func (e *edit[T]) merge(c *call, before *T, who string) (kept string, err error) {
	stored, etag, err := e.read()
	if err != nil {
		return "", err
	}
	part := func(field string) string { return field }
	if e.part != nil {
		part = func(field string) string { return e.part(field, stored) }
	}
	m := mergeOf(*cmp.Or(before, &stored), e.mine, stored, part)
	if conflict := e.conflict(&m, who); conflict != nil && conflict.Seen != c.PostForm.Get(seenField) {
		if e.describe != nil {
			e.describe(conflict, stored)
		}
		return "", conflict
	}
	var merged T
	if err := m.result().decode(&merged); err != nil {
		return "", err
	}
	return e.keptWords(&m), e.write(merged, etag)
}

func (e *edit[T]) label(field string) string {
	if label, ok := e.labels[field]; ok {
		return label
	}
	root, entry, isNested := strings.Cut(field, ".")
	if label := editor.FieldLabel(field); !isNested || label != editor.FieldLabel(root) {
		return label
	}
	return editor.FieldLabel(root) + " (" + entry + ")"
}

// keptWords names the changes that the save has kept. The visitor may have made them, as with a switch beside the form.
func (e *edit[T]) keptWords(m *merge) string {
	const namedMax = 5
	var names []string
	for _, field := range m.kept {
		name := e.label(field.String())
		if value := m.theirs.text(field); value == "yes" || value == "no" {
			name += ": " + value
		} else if m.mine.text(field) == "yes" { // JSON omits false
			name += ": no"
		}
		name = cmp.Or(e.states[name], name)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	if len(names) > namedMax {
		names = append(names[:namedMax], "and more")
	}
	return " Changes made in the meantime were kept (" + strings.Join(names, ", ") + ")."
}

// editConflict says that a form was not saved, because someone else has changed the same part.
type editConflict struct {
	// Lead says who that was. Now may say what the object is now.
	Lead, Now string
	Changes   []theirChange
	// Notes say what the two values of a field can't show.
	Notes []string
	// Moot is set if the next save replaces none of their changes.
	Moot bool
	// Seen is the value of seenField.
	Seen string
}

// theirChange is a field that someone else has changed.
type theirChange struct {
	Field, Label string
	// Theirs is the stored value. Mine is the value that would replace it; "" if it stays.
	Theirs, Mine string
}

func (e *editConflict) Error() string { return e.Lead }

// Unwrap makes a conflict a refusal like the API's.
func (e *editConflict) Unwrap() error { return formConflict(strings.TrimSuffix(e.Lead, ".")) }

// conflict returns nil if the two sides have changed different parts.
func (e *edit[T]) conflict(m *merge, who string) *editConflict {
	if len(m.contested) == 0 {
		return nil
	}
	stored, _ := json.Marshal(m.theirs) // it has only texts
	conflict := &editConflict{Lead: wording.Sentence(who), Seen: base64.RawURLEncoding.EncodeToString(new(sha256.Sum256(stored))[:])}
	for _, field := range slices.Concat(m.contested, m.kept) {
		change := theirChange{Field: field.String(), Label: e.label(field.String()), Theirs: m.theirs.text(field)}
		if slices.Contains(m.contested, field) {
			change.Mine = m.mine.text(field)
		}
		conflict.Changes = append(conflict.Changes, change)
	}
	return conflict
}
