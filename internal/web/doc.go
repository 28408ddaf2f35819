// Package web serves the web UI and the manual.
//
// A page is a client of the API: its handler calls /v1 in this process with the visitor's
// token (call.api), and gets the types of package api. So roles, checks, audit and errors
// are the API's, and the pages store only receipts of their own.
//
// To add a page, write a file with its handlers and a template of the same name:
//
//	func (p *Pages) botRoutes() {
//		p.get("/w/{tenant}/bots", p.bots)
//		p.form("/w/{tenant}/bots/new", p.botNew, p.botCreate)
//		p.act("/w/{tenant}/bots/{name}/pause", p.botPause)
//	}
//
// A handler that shows returns a page: its template, title and data. The template is
// templates/NAME.html and defines "main"; its dot is a view. A handler that changes something
// returns where to go next. If the API refuses the change, a form is shown again with the errors
// at their fields (the names of inputs are those of the API's fields, without "body."), and other
// pages say what is wrong in a toast. Both work without JavaScript. A script that posts with
// "Accept: application/json" gets an outcome in place of the redirect.
//
// A form that is served by form or act acts once (once.go). Its template and its handler need do nothing for that.
// A form that edits an object calls begin when it is shown, has the templates "began" and "problem", and saves
// through an edit (edit.go). The input of a secret is followed by the template "retype" (retype.go).
//
// A button does what its page shows. A page that says what its button will do implements preview, and its form
// is rejected if that has changed. Work that can take longer than a request is a task (tasks.go), which needs no page.
//
// Write paths as if the server were at the root, and build them with call.to or view.To. The sub-path of
// the public URL is added to redirects, and to the attributes in linkAttributes. Scripts read addresses
// from those attributes.
//
// The room is in layer 10 of docs/dev/architecture.md. Its packages may import api and the layers below it, but
// neither the engine nor pkg/server.
package web
