package resource

import (
	"encoding/json"
	"reflect"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The words for the result of an edit.
const (
	editUpdated   = "updated"
	editUnchanged = "unchanged"
	editSaved     = "saved" // the API does not show whether anything changed
)

// EditResult returns the word for an edit of some fields, from the API's responses before and after it.
// The revision can't tell, because every PUT increases it. before is nil if it is unknown.
func EditResult(before, after output.Item, fields ...string) string {
	if before == nil {
		return editSaved
	}
	for _, field := range fields {
		if !reflect.DeepEqual(before[field], after[field]) {
			return editUpdated
		}
	}
	return editUnchanged
}

// specResult is EditResult for all fields of two results of specOf.
func specResult(before, after, change output.Item) string {
	switch {
	case !reflect.DeepEqual(before, after):
		return editUpdated
	case setsHiddenValue(change, after):
		return editSaved
	}
	return editUnchanged
}

// specOf returns a deep copy of a resource without its status.
func specOf(shown output.Item) output.Item {
	text, _ := json.Marshal(shown) // it was decoded
	spec, _ := output.DecodeItem(text)
	delete(spec, "status")
	return spec
}

// setsHiddenValue reports whether a change has a value that the API never shows in full.
func setsHiddenValue(change, after output.Item) bool {
	for _, field := range []string{"url", "stop_url"} {
		isWhole := change.Str(field) != "" && !config.HidesURL(change.Str(field))
		if isWhole && config.HidesURL(after.Str(field)) {
			return true
		}
	}
	return change.Str("secret") != "" || change.Str("token") != ""
}

// needsReplace reports whether the edit of a board looks like an attempt to reorder or remove columns: it
// lists them in another order than the result, or repeats a column as it is and omits others.
func needsReplace(before, after, change output.Item) bool {
	had := output.ItemAs[tracker.BoardSpec](before).Columns
	has := output.ItemAs[tracker.BoardSpec](after).Columns
	var positions []int
	repeatsColumn := false
	for _, named := range view.ColumnsOf(change) {
		at := slices.IndexFunc(has, func(c tracker.Column) bool { return c.ID == named.ID })
		if at < 0 {
			continue
		}
		positions = append(positions, at)
		repeatsColumn = repeatsColumn || slices.Contains(had, has[at])
	}
	omitsColumn := len(positions) < len(has)
	return !slices.IsSorted(positions) || (repeatsColumn && omitsColumn)
}
