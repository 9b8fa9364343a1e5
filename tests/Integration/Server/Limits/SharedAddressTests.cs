// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Admission.Responses;

namespace Raft.Server.Tests.Limits;

/// <summary>Behind a proxy, all users have the same address, as they have on loopback.</summary>
public sealed class SharedAddressTests
{
    private const int Keys = 40;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_user_whose_lists_fill_its_share_of_memory_does_not_delay_the_list_of_another_user()
    {
        await using var server = await InProcessServer.StartAsync("--memory-limit=256Mi");
        using var channel = GrpcChannel.ForAddress(server.ClientUrl, new() { MaxReceiveMessageSize = null });
        using var greedyChannel = GrpcChannel.ForAddress(server.ClientUrl);
        var kv = new KV.KVClient(channel);
        for (var number = 0; number < Keys; number++)
            await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8($"a{number}"), Value = ByteString.CopyFrom(new byte[250_000]) });
        var (greedy, modest) = await EnableAuthenticationAsync(new(channel));
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("b") };

        // These lists are not read, so each one keeps the memory of a part until it is reset after 31 seconds.
        var unread = Enumerable.Range(0, 60).Select(_ => new KV.KVClient(greedyChannel).RangeStream(all, greedy, null, Stop)).ToList();
        var responses = server.Application.Services.GetRequiredService<ResponseBudget>();
        await Until.TrueAsync("the lists have filled their share", () => responses.ReservedBytes > 4 << 20);

        var list = await kv.RangeAsync(all, modest, DateTime.UtcNow.AddSeconds(25), Stop);

        Assert.Equal(Keys, list.Kvs.Count);
        unread.ForEach(static call => call.Dispose());
    }

    private static async Task<(Metadata, Metadata)> EnableAuthenticationAsync(Auth.AuthClient auth)
    {
        foreach (var name in new[] { "root", "other" })
        {
            await auth.UserAddAsync(new() { Name = name, Password = name });
            await auth.UserGrantRoleAsync(new() { User = name, Role = "root" });
        }

        await auth.AuthEnableAsync(new());
        return (await LogInAsync("root"), await LogInAsync("other"));

        async Task<Metadata> LogInAsync(string name) =>
            [new("token", (await auth.AuthenticateAsync(new() { Name = name, Password = name })).Token)];
    }
}
