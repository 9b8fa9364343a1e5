// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;

namespace Raft.Protocol;

/// <summary>
/// Keeps the unknown fields of requests out of the log. Every member would decode them in its event loop, which can take seconds. They can
/// also be nested so deeply that no member can decode the command that wraps the request, which would halt the cluster.
/// </summary>
/// <remarks>
/// The generated gRPC code always uses the default parser of a request type, so each type replaces that parser in its static constructor.
/// </remarks>
internal static class UnknownFields
{
    /// <summary>Replaces a parser with one that skips unknown fields at all levels.</summary>
    public static void Discard<T>(ref MessageParser<T> parser)
        where T : IMessage<T> => parser = parser.WithDiscardUnknownFields(true);
}
