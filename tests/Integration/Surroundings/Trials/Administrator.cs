// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Surroundings.Tests.Applications;
using static Raft.Surroundings.Tests.Applications.UserConnection;

namespace Raft.Surroundings.Tests.Trials;

/// <summary>The trial's own client. It has the root role, and repeats each call until a member has served it.</summary>
internal sealed class Administrator(IEnumerable<string> urls, string folder)
{
    public const string Root = "root";

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly UserConnection[] _connections = [.. urls.Select(url => new UserConnection(url, folder, Backoff))];
    private int _preferred;
    private bool _needsLogin;

    /// <exception cref="TimeoutException">No member has served the call.</exception>
    public async Task<T> CallAsync<T>(Func<UserConnection, AsyncUnaryCall<T>> call)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            var index = _preferred;
            var connection = _connections[index];
            try
            {
                if (_needsLogin && !connection.HasToken)
                    await connection.LogInAsync(Root);
                return await call(connection);
            }
            catch (RpcException error)
            {
                if (waited.Elapsed > Patience)
                    throw new TimeoutException($"no member has served the administrator: {error.Status.Detail}", error);
                connection.ForgetToken();
                _preferred = (index + 1) % _connections.Length;
            }

            await Task.Delay(Backoff);
        }
    }

    /// <returns>The revision of the put.</returns>
    public async Task<long> PutAsync(string key) =>
        (await CallAsync(member => member.Keys.PutAsync(new() { Key = Bytes(key) }, deadline: Deadline))).Header.Revision;

    /// <returns>The revision of the transaction.</returns>
    public async Task<long> ExecuteAsync(IEnumerable<RequestOp> operations) =>
        (await CallAsync(member => member.Keys.TxnAsync(new() { Success = { operations } }, deadline: Deadline))).Header.Revision;

    /// <summary>Changes the same hundred keys in each transaction.</summary>
    public async Task FillAsync(int transactions, int valueBytes)
    {
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        var puts = Enumerable.Range(0, 100)
            .Select(number => new RequestOp { RequestPut = new() { Key = Bytes($"filler/{number}"), Value = value } }).ToList();
        for (var count = 0; count < transactions; count++)
            await ExecuteAsync(puts);
    }

    /// <summary>Adds a user, with a role of the same name that can use all keys.</summary>
    public async Task AddUserAsync(string name)
    {
        var all = new Permission { PermType = Permission.Types.Type.Readwrite, Key = Bytes("\0"), RangeEnd = Bytes("\0") };
        await CallAsync(member => member.Auth.UserAddAsync(new() { Name = name, Password = Application.Password }));
        await CallAsync(member => member.Auth.RoleAddAsync(new() { Name = name }));
        await CallAsync(member => member.Auth.RoleGrantPermissionAsync(new() { Name = name, Perm = all }));
        await CallAsync(member => member.Auth.UserGrantRoleAsync(new() { User = name, Role = name }));
    }

    public async Task EnableAuthenticationAsync()
    {
        await AddUserAsync(Root);
        await CallAsync(member => member.Auth.AuthEnableAsync(new()));
        _needsLogin = true;
    }
}
