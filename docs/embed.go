// Package docs embeds the manual, which the server shows at /manual.
//
// Only cmd/triggerd imports this package, so editing a page rebuilds nothing else.
package docs

import "embed"

// Files has the pages, and the pictures, examples and schemas that they link to. It omits the pages for contributors.
// The patterns name each kind of file, because anybody can read them: running an example may leave a key or data here.
//
//go:embed *.md ops/*.md reference/*.md pictures/*.webp openapi.yaml triggers.schema.json ops/alerts.yaml
//go:embed examples/bot.py examples/triggers.yaml examples/*/*.go examples/kanban/*.js examples/kanban/index.html examples/kanban/package*.json
//go:embed examples/kanban/page/*.js examples/kanban/page/*.css examples/kanban-postgres/*.sql
var Files embed.FS
