// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using Raft.Server.Lifecycle;

namespace Raft.Server.Monitoring.Health;

/// <summary>Serves <c>/members</c> in etcd's format. Clients that know only the peers' SRV records read the client URLs there.</summary>
internal static class MembersEndpoint
{
    public static void MapMembers(this IEndpointRouteBuilder endpoints) => endpoints.MapGet("/members", List);

    private static IResult List(MemberHost host, HttpResponse response)
    {
        if (host.Running is not { } running)
        {
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        }

        response.Headers["X-Etcd-Cluster-Id"] = $"{running.Identity.ClusterId:x}";
        var members = running.Node.Members.Select(one => new MemberEntry(one.ID, one.PeerURLs, one.IsLearner, one.Name, one.ClientURLs));
        return Results.Json(members.ToArray(), MembersJson.Default.MemberEntryArray);
    }
}

internal sealed record MemberEntry(ulong Id, IList<string> PeerURLs, bool IsLearner, string Name, IList<string> ClientURLs);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(MemberEntry[]))]
internal sealed partial class MembersJson : JsonSerializerContext;
