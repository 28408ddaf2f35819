package giteatest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// RevokeTokens deletes all access tokens of an account on a real Gitea.
func (s *Server) RevokeTokens(tb testing.TB, login string) {
	tb.Helper()
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte(login+":"+password))
	url := s.URL + "/api/v1/users/" + login + "/tokens"
	_, text := request(tb, basic, http.MethodGet, url, nil)
	var tokens []struct{ ID int64 }
	require.NoError(tb, json.Unmarshal(text, &tokens), "%s", text)
	for _, token := range tokens {
		status, text := request(tb, basic, http.MethodDelete, fmt.Sprint(url, "/", token.ID), nil)
		require.Equal(tb, http.StatusNoContent, status, "%s", text)
	}
}
