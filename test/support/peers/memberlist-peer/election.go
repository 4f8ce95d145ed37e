package main

import (
	"bytes"
	"crypto/sha256"
	"strings"

	"github.com/hashicorp/memberlist"
)

// owners returns the member with the lowest SHA-256 of "name#address" for each address: MetalLB's election
// without preferences.
// The last of the words may hold several addresses.
func owners(members *memberlist.Memberlist, words []string) []string {
	elected := []string{}
	for _, address := range strings.Fields(strings.Join(words, " ")) {
		owner, least := "", []byte(nil)
		for _, node := range members.Members() {
			digest := sha256.Sum256([]byte(node.Name + "#" + address))
			if least == nil || bytes.Compare(digest[:], least) < 0 {
				owner, least = node.Name, digest[:]
			}
		}
		elected = append(elected, owner)
	}
	return elected
}

// secretKey derives the key from the text in MetalLB's Secret as MetalLB does up to 0.16.1: the first 32 bytes of
// the text followed by the SHA-256 of the empty string.
func secretKey(secret string) []byte {
	return sha256.New().Sum([]byte(secret))[:32]
}
