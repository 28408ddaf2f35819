// Package call is the commands' client of the API. It finds the server or store, the token and the tenant,
// prints responses in the chosen format, and adds advice to errors.
package call
