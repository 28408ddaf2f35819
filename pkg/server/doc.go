// Package server runs one replica. It serves the API (package api), the web UI, inbound webhooks
// and metrics, and runs the engine.
//
// A program that embeds a replica needs only these names:
//   - [New] builds a [Server] from [Params]: a store, a sealer, a launcher and the address to listen on.
//   - [Server.Start] and [Server.Stop] run the replica. [Server.Failed] reports that serving HTTP has failed.
//   - [Server.Addr] returns the replica's address, and [Server.SignInLink] a link that signs an admin in.
//   - [Server.MemberSignInLink] returns the link with which a customer opens the editor.
//
// The stores are in packages boardmongo and boardmem, the sealer in package seal, and the launcher for HTTP in
// package launch.
//
// This package is meant for import; see docs/embedding.md. The background loops are listed in docs/dev/replica.md.
package server
