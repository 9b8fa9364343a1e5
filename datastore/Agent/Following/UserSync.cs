// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.Client;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Copies the users and roles when they have changed in the source. etcd does not reveal passwords. Thread-safe.</summary>
internal sealed class UserSync(SourceCluster source, SourceUsers sourceUsers, StandbyCluster standby, Findings findings, ILogger logger)
    : IDisposable
{
    private const int PasswordsPerRequest = 200;

    /// <summary>How often users are copied if changes cannot be detected. etcd writes a log entry for each one that is read.</summary>
    private static readonly TimeSpan BlindInterval = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _turn = new(1);
    private long? _copiedAt;
    private volatile bool _isProtected;

    /// <param name="isFinal">Whether a promotion follows, so that even changes that cannot be detected must be copied.</param>
    public async Task RunAsync(StandbyStatus status, bool isFinal, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            var (state, report) = (await source.ReadAsync(status, stop), findings.Report);
            var (known, to) = (UsersVersion.Decode(report.UsersVersion), new ClusterCalls(standby.Members, stop));
            var version = await sourceUsers.ReadVersionAsync(known, stop);
            _isProtected = await IsEnabledAsync(to);

            var isDue = isFinal || _copiedAt is not { } copiedAt || source.Time.GetElapsedTime(copiedAt) > BlindInterval;
            var mayBeInexact = version.Revision is null || (report.HasOldPasswords && state.Own is not null);
            if (version != known || (mayBeInexact && isDue) || (version.IsEnabled && !_isProtected && state.Own is not null))
                await CopyAsync(status, state, version, to, stop);
            if (version.IsEnabled && !_isProtected)
            {
                throw new StallException(
                    "the source has enabled authentication; in the standby, set the password of root, and enable it too");
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Keeps keys from callers who had no access in the source when the keys were written. Call it after revisions have arrived, and before
    /// they are applied.
    /// </summary>
    public async Task CatchUpAsync(StandbyStatus status, CancellationToken stop)
    {
        var known = UsersVersion.Decode(findings.Report.UsersVersion);
        var isCurrent = known.IsEnabled
            ? _isProtected && await sourceUsers.ReadVersionAsync(known, stop) == known
            : !await sourceUsers.IsEnabledAsync(stop);
        if (!isCurrent)
            await RunAsync(status, isFinal: false, stop);
    }

    public void Dispose() => _turn.Dispose();

    private static async Task<bool> IsEnabledAsync(ClusterCalls cluster) =>
        (await cluster.Auth.AuthStatusAsync(new(), cluster.Options)).Enabled;

    private async Task CopyAsync(StandbyStatus status, SourceState state, UsersVersion version, ClusterCalls to, CancellationToken stop)
    {
        var from = new ClusterCalls(source.Members, stop);
        if (state.Own is null && (_isProtected || (await from.Auth.UserListAsync(new(), from.Options)).Users.Count > 0))
            NoteOldPasswords();

        // The agent must keep its access. It changes to its user in the source, or else leaves its own user as it is.
        var (copy, rootUser) = (new AuthCopy(from, to), status.State.RootUser);
        var (login, shared) = (standby.Members.CurrentMember.Login, source.Members.CurrentMember.Login?.Credentials);
        var ownUser = version.IsEnabled && shared is not null ? null : login?.Credentials.User;
        if (login is not null && ownUser is null && login.Credentials != shared)
        {
            await copy.CopyAsync(removes: false, [rootUser]);
            await SetPasswordAsync(shared!.Value, to);
            login.SwitchToLast();
        }

        await copy.CopyAsync(removes: true, ownUser is null ? [rootUser] : [rootUser, ownUser]);
        if (state.Own is not null)
        {
            var isExact = await CopyPasswordsAsync(status, keptUser: version.IsEnabled && _isProtected ? ownUser : null, from, to, stop);
            if (version.IsEnabled != _isProtected)
                await SetAuthenticationAsync(version.IsEnabled, rootUser, to);
            _isProtected = version.IsEnabled;
            findings.Change(report => report.HasOldPasswords = !isExact);
        }

        findings.Change(report => report.UsersVersion = version.Encoded);
        _copiedAt = source.Time.GetTimestamp();
    }

    private void NoteOldPasswords()
    {
        if (!findings.Report.HasOldPasswords)
            logger.LogWarning("Users may have changed in the source, which does not reveal passwords; a promotion now needs an approval");
        findings.Change(static report => report.HasOldPasswords = true);
    }

    private static async Task SetPasswordAsync((string User, string Password) login, ClusterCalls to)
    {
        try
        {
            await to.Auth.AuthenticateAsync(new() { Name = login.User, Password = login.Password }, to.Options);
        }
        catch (RpcException error) when (error.IsDenied() || error.IsAuthenticationOff())
        {
            await to.Auth.UserChangePasswordAsync(new() { Name = login.User, Password = login.Password }, to.Options);
        }
    }

    /// <returns>False if the kept user has another password in the source, or has been deleted there.</returns>
    private async Task<bool> CopyPasswordsAsync(
        StandbyStatus status, string? keptUser, ClusterCalls from, ClusterCalls to, CancellationToken stop)
    {
        var wanted = await ReadAsync(from);
        foreach (var users in wanted.Where(user => user.Name != keptUser).Chunk(PasswordsPerRequest))
            await standby.ChangeAsync(status, new() { Passwords = new() { Users = { users } } }, stop);
        return keptUser is null || Equals(wanted.Find(IsKept), (await ReadAsync(to)).Find(IsKept));

        bool IsKept(PasswordHashes.Types.User user) => user.Name == keptUser;

        static async Task<List<PasswordHashes.Types.User>> ReadAsync(ClusterCalls cluster) =>
            [.. (await new Standby.StandbyClient(cluster.Invoker).ReadPasswordsAsync(new(), cluster.Options)).Users];
    }

    private static async Task SetAuthenticationAsync(bool isEnabled, string rootUser, ClusterCalls to)
    {
        if (!isEnabled)
        {
            await to.Auth.AuthDisableAsync(new(), to.Options);
            return;
        }

        if (rootUser.Length > 0)
        {
            var request = new Protocol.Etcd.AuthUserAddRequest { Name = rootUser, Options = new() { NoPassword = true } };
            await AuthCopy.IgnoreExistingAsync(to.Auth.UserAddAsync(request, to.Options));
            await to.Auth.UserGrantRoleAsync(new() { User = rootUser, Role = AuthState.Root }, to.Options);
        }

        await to.Auth.AuthEnableAsync(new(), to.Options);
    }
}
