// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Google.Protobuf;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Layout;

/// <summary>The users, roles and quotas that a history had at its end. The name of the object is the checksum of its content.</summary>
internal static class SavedAccess
{
    private const int BytesMax = 128 * 1024 * 1024;

    /// <returns>The name of the object.</returns>
    public static async Task<string> WriteAsync(
        BackupRepository repository, ClusterLocation folder, AccessRecords access, CancellationToken stop)
    {
        var content = access.ToByteArray();
        var name = ObjectNames.GetPrefix(folder.Namespace, folder.Name, folder.ClusterId, "access") + ComputeChecksum(content);
        var stored = await repository.EncryptAsync(name, content, stop);
        await repository.Store.TryCreateAsync(name, stored, stop);

        // An earlier attempt may have written the object, and the restore cannot do without it.
        await ReadAsync(repository, name, stop);
        return name;
    }

    /// <returns>The encoded <see cref="AccessRecords"/>.</returns>
    public static async Task<byte[]> ReadAsync(BackupRepository repository, string name, CancellationToken stop)
    {
        await using var stream = await repository.OpenAsync(name, stop);
        byte[] content = [.. await stream.ReadToEndAsync(name, BytesMax, stop)];
        return ComputeChecksum(content) == Path.GetFileName(name)
            ? content
            : throw ObjectFormat.Damaged(name, "its checksum does not match its name");
    }

    private static string ComputeChecksum(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));
}
