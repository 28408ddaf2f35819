package api

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/triggerd/triggerd/internal/store/archive"
)

const (
	archiveType = "application/gzip"
	// backupWrite is how long a client may take to accept a part of an archive.
	backupWrite = 5 * time.Minute
)

func (a *API) registerBackup(api *routeTable) {
	// A POST, so that the audit log records it.
	onPost(api, "/v1/backup", func(ctx context.Context, _ *struct{}) (*huma.StreamResponse, error) {
		noteChange(ctx, "backup", "fleet", nil, map[string]time.Time{"began_at": a.Store.Now()})
		return &huma.StreamResponse{Body: func(ctx huma.Context) {
			ctx.SetHeader("Content-Type", archiveType)
			ctx.SetHeader("Cache-Control", "no-store")
			ctx.SetStatus(http.StatusOK)
			_, w := humago.Unwrap(ctx)
			rc := http.NewResponseController(w)
			_ = rc.SetReadDeadline(time.Time{}) // the server's would end a long backup
			if err := archive.Write(ctx.Context(), deadlineWriter{w}, a.Store); err != nil {
				a.Logger.Warn().Err(err).Msg("API: a backup failed")
				// The archive ends with the error. Break the response too, for clients that don't read it.
				_ = rc.Flush()
				_ = rc.SetWriteDeadline(time.Now())
			}
		}}, nil
	}, named("backup-fleet", "Stream a backup of all tenants, for `triggerd restore`. Secrets stay encrypted. For admins."),
		forAdmins, newCallLimit(2, false).apply, func(o *huma.Operation) {
			o.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: map[string]*huma.MediaType{archiveType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}}
		})
}

// deadlineWriter gives each write its own deadline, instead of one for the whole response.
type deadlineWriter struct{ http.ResponseWriter }

func (w deadlineWriter) Write(p []byte) (int, error) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(backupWrite))
	return w.ResponseWriter.Write(p)
}
