// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>
/// Limits the total size of users and roles. Other writes wait while a role is revoked from all its users, and while the permissions of a
/// user are combined, so both must have a bounded cost. The fixed overheads also limit the number of records and permissions.
/// </summary>
internal static class AuthSize
{
    private const long TotalBytesMax = 16 * 1024 * 1024;
    private const long RecordOverheadBytes = 512;
    private const long PermissionOverheadBytes = 256;

    public static long Of(UserRecord? user) => user is null ? 0 : RecordOverheadBytes + user.CalculateSize();

    public static long Of(RoleRecord? role) =>
        role is null ? 0 : RecordOverheadBytes + role.CalculateSize() + (PermissionOverheadBytes * role.Permissions.Count);

    /// <summary>
    /// Whether a change is permitted. If data imported from an etcd snapshot exceeds the limit, only changes that do not increase its size
    /// are permitted.
    /// </summary>
    public static bool Fits(long totalBytes, long growth) => growth <= 0 || totalBytes + growth <= TotalBytesMax;
}
