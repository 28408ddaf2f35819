package api

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/archive"
)

// A backup that fails after the status was sent is a broken response, and hides the store's error.
func TestFailedBackupBreaksTheResponse(t *testing.T) {
	t.Parallel()
	b := setup(t)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, b.URL+"/v1/backup", http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+b.token(t, ""))
	req.Close = true
	b.Store.Fail("Dump")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	_, err = archive.Read(resp.Body, nil)
	require.ErrorContains(t, err, "the backup failed: the store could not be read")
	require.NotContains(t, err.Error(), "u:pw")
	_, err = io.ReadAll(resp.Body)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}
