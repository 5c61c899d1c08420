package smtp

// RelayedField names the recipient for whom split delivery passed a message to the old server.
// Delivered-To cannot be used: Postfix would take the message for a loop and bounce it.
const RelayedField = "X-Quorumail-Relayed-To"
