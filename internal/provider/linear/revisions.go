package linear

import (
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
)

// revisions translates the issue's latest comments; nil if they were not read.
func (i *issue) revisions() *provider.Revisions {
	if i.Latest == nil {
		return nil
	}
	var comments []provider.Comment
	for _, c := range i.Latest.Nodes {
		comments = append(comments, provider.Comment{ID: c.ID, Body: c.Body, At: c.CreatedAt, EditedAt: c.EditedAt})
	}
	r := provider.ListedComments(comments)
	newestFirst := slices.IsSortedFunc(comments, func(a, b provider.Comment) int { return b.At.Compare(a.At) })
	switch {
	case !i.ArchivedAt.IsZero(): // its comments may be archived too, which hides them
	case !i.Latest.PageInfo.HasNextPage:
		r.Complete = true
	case newestFirst && len(comments) > 0:
		r.Complete = true
		r.CompleteAfter = comments[len(comments)-1].At
	}
	return r
}
