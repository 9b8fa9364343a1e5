// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.Server.Limits;

/// <summary>The origin of a call, for all limits and reports.</summary>
internal sealed class Caller(IFeatureCollection features)
{
    private readonly IHttpConnectionFeature? _connection = features.Get<IHttpConnectionFeature>();

    /// <summary>Null without a client connection.</summary>
    public ConnectionAccount? Account { get; } = features.Get<ConnectionAccount>();

    /// <summary>Null until a token or a certificate has identified the caller.</summary>
    public string? User { get; set; }

    /// <summary>Null for a Unix socket.</summary>
    public IPAddress? Address => _connection?.RemoteIpAddress;

    public int Port => _connection?.RemotePort ?? 0;

    /// <summary>The verified certificate of the connection. It is recorded only for the audit log.</summary>
    public X509Certificate2? Certificate { get; set; }

    /// <summary>The account of the call: its user's, or else its connection's. Null without a client connection.</summary>
    public Holder? Holder
    {
        get => field ?? Account?.Owner;
        set;
    }

    /// <summary>The count of the connection that includes this call. Null if a stop does not wait for the call.</summary>
    public ConnectionWork? Work { get; set; }

    /// <summary>Null until the call holds or has met a limit.</summary>
    public CallLimits? MetLimits { get; private set; }

    public CallLimits Limits => MetLimits ??= new();

    /// <summary>The name under which the caller is reported: its user, or else its address.</summary>
    public string Name => User ?? Host;

    /// <summary>The address as text.</summary>
    public string Host => Account?.Owner.Address ?? NameOf(Address);

    /// <summary>Returns the key of the caller's share of a limit.</summary>
    public CallerKey GetKey(Sharing sharing) => sharing switch
    {
        Sharing.UserTurns => new(User ?? _connection?.ConnectionId),
        Sharing.TenantPlaces => new(User ?? MetLimits?.Tenant ?? _connection?.ConnectionId),
        Sharing.AddressTurns or Sharing.AddressPlaces => new(Name: null, Address, NetworkOf(Address)),

        // The user separates the tenants behind a proxy, and the address the hosts of one user. A request arrives before its user is known,
        // and then counts for the user of its connection.
        Sharing.ThreeQuarters => new(User ?? Holder?.User, Address),
        _ => default,
    };

    /// <param name="address">Null for a Unix socket.</param>
    public static string NameOf(IPAddress? address) =>
        address is null ? "local" : (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();

    /// <summary>An IPv6 network of /64 can be the pods of a whole cluster, or one host that uses all its addresses.</summary>
    private static ulong? NetworkOf(IPAddress? address) =>
        address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false }
            ? BitConverter.ToUInt64(address.GetAddressBytes())
            : null;
}

/// <summary>See <see cref="Caller.GetKey"/>.</summary>
/// <param name="Network">If set, the callers of this network together get only as much as one other caller.</param>
internal readonly record struct CallerKey(string? Name, IPAddress? Address = null, ulong? Network = null)
{
    /// <summary>The key that all callers of the network have in common, or this key itself.</summary>
    public CallerKey Group => Network is null ? this : new(Name: null, Address: null, Network);
}

/// <summary>How a caller has shown who it is.</summary>
/// <param name="User">Null if that is unknown.</param>
/// <param name="Means"><c>password</c>, <c>token</c>, <c>certificate</c> or <c>none</c>.</param>
/// <param name="OtherCertificate">The common name of a certificate that was presented, but has not identified the user.</param>
internal readonly record struct CallerProof(string? User, string Means, string? OtherCertificate = null);
