// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>
/// The size of all users and roles, or a change to that size. Other writes wait while a role is revoked from all its users, and while the
/// permissions of users are combined, so both must have a bounded cost. The fixed overheads also limit the number of records and
/// permissions.
/// </summary>
/// <param name="StoredBytes">The total size of the user and role records.</param>
/// <param name="GrantedBytes">
/// The total size of the roles, counted once for each user who has the role. A single change to users or roles invalidates the combined
/// permissions of all users.
/// </param>
internal readonly record struct AuthSize(long StoredBytes, long GrantedBytes)
{
    private const long StoredBytesMax = 16 * 1024 * 1024;
    private const long GrantedBytesMax = 48 * 1024 * 1024;
    private const long RecordOverheadBytes = 512;
    private const long PermissionOverheadBytes = 256;

    public static AuthSize operator +(AuthSize size, AuthSize growth) =>
        new(size.StoredBytes + growth.StoredBytes, size.GrantedBytes + growth.GrantedBytes);

    public static long Of(UserRecord? user) => user is null ? 0 : RecordOverheadBytes + user.CalculateSize();

    public static long Of(StoredRole? role) =>
        role is null ? 0 : RecordOverheadBytes + role.Record.Length + (PermissionOverheadBytes * role.Permissions.Length);

    public static AuthSize Of(IEnumerable<UserRecord> users, IEnumerable<StoredRole> roles)
    {
        var roleBytes = roles.ToDictionary(static role => role.Name, Of, StringComparer.Ordinal);
        return users.Aggregate(
            new AuthSize(roleBytes.Values.Sum(), GrantedBytes: 0),
            (size, user) => size + new AuthSize(Of(user), user.Roles.Distinct().Sum(role => roleBytes.GetValueOrDefault(role))));
    }

    /// <summary>
    /// Returns an error if a change would exceed a limit. If data imported from an etcd snapshot exceeds a limit, only changes that do not
    /// increase that size are permitted.
    /// </summary>
    public StoreError? CheckGrowth(AuthSize growth) =>
        growth.StoredBytes > 0 && StoredBytes + growth.StoredBytes > StoredBytesMax ? AuthError.TooMuchData
        : growth.GrantedBytes > 0 && GrantedBytes + growth.GrantedBytes > GrantedBytesMax ? AuthError.TooManyGrants
        : null;
}
