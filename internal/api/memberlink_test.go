package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// linkScene is a tenant whose application declares a board, and requests links.
type linkScene struct {
	*bundle
	editor  string
	version int
}

func newLinkScene(t *testing.T) *linkScene {
	t.Helper()
	b := setup(t)
	return &linkScene{bundle: b, editor: b.role(t, trigger.RoleEditor, "acme", "app")}
}

func (s *linkScene) declare(t *testing.T, fields string) {
	t.Helper()
	s.version++
	change := fmt.Sprintf(`{"board":"salaries","version":%d,%s}`, s.version, fields)
	got := s.post(t, s.editor, acmePath+"board-changes", change)
	require.Equal(t, http.StatusOK, got.Status, got.Body)
}

func (s *linkScene) link(t *testing.T, fields string) string {
	t.Helper()
	request := `{"tenant":"acme","role":"member","invitation":true,` + fields + `}`
	return body[MadeToken](t, s.post(t, s.editor, "/v1/tokens", request), http.StatusCreated).Text
}

func (s *linkScene) open(t *testing.T, fields string) string {
	t.Helper()
	return body[MadeToken](t, s.post(t, s.link(t, fields), "/v1/invitation/accept", ""), http.StatusOK).Text
}

func TestT13_ALinkOpensNothingBesideAPrivateBoard(t *testing.T) {
	t.Parallel()
	s := newLinkScene(t)
	sessions := []string{s.open(t, `"name":"bo","session_ttl":"1h"`), s.open(t, `"name":"bo"`)}
	all := s.open(t, `"name":"bo","session_ttl":"1h","all_boards":true`)
	for _, step := range []struct {
		board string
		want  int
	}{
		{`"columns":[{"id":"c1"}]`, http.StatusOK},
		{`"people":[{"id":"ann"}]`, http.StatusForbidden},
		{`"people":[{"id":"ann"},{"id":"bo"}]`, http.StatusOK},
		{`"people":[]`, http.StatusForbidden},
		{`"delete":true`, http.StatusOK},
	} {
		s.declare(t, step.board)
		for _, path := range []string{"/v1/me", acmePath + "cards", acmePath + "boards", acmePath + "subscriptions"} {
			for _, session := range sessions {
				assert.Equal(t, step.want, s.get(t, session, path).Status, "%s with %s", path, step.board)
			}
			assert.Equal(t, http.StatusOK, s.get(t, all, path).Status, "all_boards: %s with %s", path, step.board)
		}
	}

	s.declare(t, `"people":[{"id":"ann"}]`)
	link := s.link(t, `"name":"bo","session_ttl":"1h"`)
	denied := body[Problem](t, s.post(t, link, "/v1/invitation/accept", ""), http.StatusForbidden)
	assert.Equal(t, CodePrivateBoard, denied.Code)
	assert.NotContains(t, denied.Detail, "salaries")
	s.open(t, `"name":"ann","session_ttl":"1h"`)
	s.open(t, `"name":"bo","all_boards":true`)
}

func TestT13_AStreamEndsWhenABoardBecomesPrivate(t *testing.T) {
	t.Parallel()
	s := newLinkScene(t)
	session := s.open(t, `"name":"bo","session_ttl":"1h"`)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	resp, err := s.Client.Do(s.Request(t, session, http.MethodGet, acmePath+"events/stream", "", "").WithContext(ctx))
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	require.Equal(t, http.StatusOK, resp.StatusCode)
	s.declare(t, `"people":[{"id":"ann"}]`)
	_, err = io.ReadAll(resp.Body)
	require.NoError(t, err, "the server ends the stream")
}

func TestAllBoardsIsOnlyForMembers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	got := b.post(t, b.role(t, trigger.RoleAdmin, "", "root"), "/v1/tokens", `{"name":"bo","role":"viewer","tenant":"acme","all_boards":true}`)
	assert.Contains(t, got.Body, `"field":"body.all_boards"`)
}
