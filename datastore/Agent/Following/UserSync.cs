// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Mirroring;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Copies the users and roles when they have changed in the source. etcd does not reveal passwords. Thread-safe.</summary>
internal sealed class UserSync(SourceCluster source, StandbyCluster standby, Findings findings, ILogger logger) : IDisposable
{
    private const int PasswordsPerRequest = 200;

    private readonly SemaphoreSlim _turn = new(1);

    public async Task RunAsync(StandbyStatus status, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            var (state, version, known) = (await source.ReadAsync(status, stop), await source.ReadUsersVersionAsync(stop), findings.Report);
            if (version == 0 || version != known.UsersVersion || (known.HasOldPasswords && state.Own is not null))
                await CopyAsync(status, state, version, stop);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Keeps protected keys out of an open standby. Only a user knows the passwords that it needs.</summary>
    public async Task RequireProtectionAsync(SourceState state, CancellationToken stop)
    {
        if (state.Own is not null || (await source.ReadUsersVersionAsync(stop) & 1) == 0)
            return;
        var to = new MirrorConnection(standby.Members, stop);
        if (!(await to.Auth.AuthStatusAsync(new(), to.Options)).Enabled)
            throw new StallException("the source has enabled authentication; in the standby, set the password of root, and enable it too");
    }

    public void Dispose() => _turn.Dispose();

    private async Task CopyAsync(StandbyStatus status, SourceState state, ulong version, CancellationToken stop)
    {
        MirrorConnection from = new(source.Members, stop), to = new(standby.Members, stop);
        var (isEnabled, wasEnabled) = ((version & 1) == 1, (await to.Auth.AuthStatusAsync(new(), to.Options)).Enabled);
        var isInexact = state.Own is null && (wasEnabled || (await from.Auth.UserListAsync(new(), from.Options)).Users.Count > 0);
        if (isInexact && !findings.Report.HasOldPasswords)
        {
            logger.LogWarning("Users have changed in the source, which does not reveal passwords; a promotion now needs an approval");
            findings.Change(static report => report.HasOldPasswords = true);
        }

        await new AuthCopy(from, to).SynchronizeAsync(keptUser: status.State.RootUser);
        if (state.Own is not null)
        {
            await CopyPasswordsAsync(status, from, stop);
            if (isEnabled != wasEnabled)
                await SetAuthenticationAsync(isEnabled, status.State.RootUser, to);
        }

        await RequireProtectionAsync(state, stop);
        findings.Change(report => (report.UsersVersion, report.HasOldPasswords) = (version, report.HasOldPasswords && state.Own is null));
    }

    private async Task CopyPasswordsAsync(StandbyStatus status, MirrorConnection from, CancellationToken stop)
    {
        var passwords = await new Standby.StandbyClient(from.Invoker).ReadPasswordsAsync(new(), from.Options);
        foreach (var users in passwords.Users.Chunk(PasswordsPerRequest))
            await standby.ChangeAsync(status, new() { Passwords = new() { Users = { users } } }, stop);
    }

    private static async Task SetAuthenticationAsync(bool isEnabled, string rootUser, MirrorConnection to)
    {
        if (!isEnabled)
        {
            await to.Auth.AuthDisableAsync(new(), to.Options);
            return;
        }

        if (rootUser.Length > 0)
        {
            var request = new AuthUserAddRequest { Name = rootUser, Options = new() { NoPassword = true } };
            await AuthCopy.IgnoreExistingAsync(to.Auth.UserAddAsync(request, to.Options));
            await to.Auth.UserGrantRoleAsync(new() { User = rootUser, Role = AuthState.Root }, to.Options);
        }

        await to.Auth.AuthEnableAsync(new(), to.Options);
    }
}
