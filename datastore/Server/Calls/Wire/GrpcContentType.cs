// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Calls.Wire;

/// <summary>The content types of gRPC. As in HTTP, their case does not matter.</summary>
internal static class GrpcContentType
{
    public const string Default = "application/grpc";

    /// <summary>Means the same as <see cref="Default"/>. grpc-go sends it as soon as a program names its codec.</summary>
    private const string Protobuf = "application/grpc+proto";

    /// <summary>Whether the request is a gRPC call, with any codec.</summary>
    public static bool IsGrpc(string? type) => type?.StartsWith(Default, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Whether the request is a gRPC call that names no other codec than Protocol Buffers.</summary>
    public static bool IsProtobuf(string? type) =>
        Default.Equals(type, StringComparison.OrdinalIgnoreCase) || Protobuf.Equals(type, StringComparison.OrdinalIgnoreCase);
}
