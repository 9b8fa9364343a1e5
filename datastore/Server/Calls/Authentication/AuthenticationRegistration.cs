// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;

namespace Raft.Server.Calls.Authentication;

internal static class AuthenticationRegistration
{
    /// <exception cref="CannotStartException">The key for signed tokens cannot be used.</exception>
    public static void AddCallerAuthentication(this IServiceCollection services, ServerOptions options, ILogger startLogger)
    {
        services.AddSingleton(CreateTokens(options, startLogger));
        services.AddSingleton<PasswordHashing>();
        services.AddSingleton<AuthGate>();
        services.AddSingleton<RenewalLog>();
        services.AddSingleton<CallerAuthenticator>();
    }

    private static ITokens CreateTokens(ServerOptions options, ILogger logger)
    {
        if (!options.AuthToken.IsSigned)
            return new SimpleTokens(options.AuthTokenTtl, TimeProvider.System);
        var tokens = new SignedTokens(options.AuthToken, TimeProvider.System);
        if (tokens.Warning is { } warning)
            logger.SettingNotice(warning);
        return tokens;
    }
}
