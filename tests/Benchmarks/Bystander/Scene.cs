// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Bystander;

/// <summary>A running cluster with authentication, and the clients with which a disturbance acts on it.</summary>
/// <param name="Member">The member to which all clients connect, so that the bystander meets each disturbance.</param>
/// <param name="BusyToken">The token of the busy user, for further connections.</param>
internal sealed record Scene(
    MeasuredCluster Cluster, LocalMember Leader, LocalMember Member, StoreClient Busy, string BusyToken, StoreClient Root) : IDisposable
{
    public static readonly string DisturbedPrefix = $"{User.Busy.Prefix}disturbed/";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    public static async Task<Scene> CreateAsync(MeasuredCluster cluster, bool usesFollower, CancellationToken end)
    {
        var leader = await cluster.GetLeaderAsync();
        var member = usesFollower ? cluster.Members.First(other => other != leader) : leader;
        using (var anonymous = new StoreClient(member, end))
        {
            await anonymous.PutAsync(BystanderClient.ListedPrefix, 5 * BystanderClient.PageKeys, BystanderClient.ValueBytes);
            await EnableAuthenticationAsync(new(anonymous.Channel), end);
        }

        var (busy, root) = (await User.Busy.LogInAsync(member.ClientUrl, end), await User.Root.LogInAsync(member.ClientUrl, end));
        return new(cluster, leader, member, new(busy.Channel, end), busy.Token, new(root.Channel, end));
    }

    /// <summary>Repeats calls until they succeed, as a patient client does.</summary>
    public static async Task RetryAsync(Func<Task> call, CancellationToken end)
    {
        for (; ; await Task.Delay(RetryPause, end))
        {
            try
            {
                await call();
                return;
            }
            catch (RpcException)
            {
                // A lasting error ends at the deadline.
            }
        }
    }

    public void Dispose()
    {
        Busy.Dispose();
        Root.Dispose();
    }

    private static async Task EnableAuthenticationAsync(Auth.AuthClient auth, CancellationToken end)
    {
        foreach (var user in (User[])[User.Quiet, User.Busy, User.Root])
        {
            await auth.UserAddAsync(new() { Name = user.Name, Password = user.Password }, cancellationToken: end);
            await auth.RoleAddAsync(new() { Name = user.Name }, cancellationToken: end);
            await auth.UserGrantRoleAsync(new() { User = user.Name, Role = user.Name }, cancellationToken: end);
        }

        await PermitAsync(User.Quiet, User.Quiet.Prefix, Permission.Types.Type.Readwrite);
        await PermitAsync(User.Quiet, DisturbedPrefix, Permission.Types.Type.Read);
        await PermitAsync(User.Busy, User.Busy.Prefix, Permission.Types.Type.Readwrite);
        await auth.AuthEnableAsync(new(), cancellationToken: end);

        async Task PermitAsync(User user, string prefix, Permission.Types.Type type) => await auth.RoleGrantPermissionAsync(
            new()
            {
                Name = user.Name,
                Perm = new() { PermType = type, Key = ByteString.CopyFromUtf8(prefix), RangeEnd = StoreClient.All(prefix).RangeEnd },
            },
            cancellationToken: end);
    }
}
